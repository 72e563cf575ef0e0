package io.blipmq.gateway.connection;

import java.util.concurrent.atomic.LongAdder;

/** The gateway's counters since its start. Written by event loops, read by any thread. */
public final class GatewayStats {
  private final LongAdder accepted = new LongAdder();
  private final LongAdder ended = new LongAdder();
  private final LongAdder refused = new LongAdder();
  private final LongAdder evicted = new LongAdder();
  private final LongAdder protocolErrors = new LongAdder();
  private final LongAdder authenticationFailures = new LongAdder();
  private final LongAdder notPermitted = new LongAdder();
  private final LongAdder deliveriesNotPermitted = new LongAdder();
  private final LongAdder receivedBytes = new LongAdder();
  private final LongAdder flushBytes = new LongAdder();
  private final LongAdder flushBatches = new LongAdder();
  private final LongAdder sessions = new LongAdder();
  private final LongAdder sessionsRefused = new LongAdder();
  private final LongAdder queueDropped = new LongAdder();
  private final LongAdder refusedUnanswered = new LongAdder();
  private volatile long sessionLimit;

  private final RecentCount wrongKeys = new RecentCount(System::nanoTime);
  private final RecentCount unknownAliases = new RecentCount(System::nanoTime);
  private final LoginStorm loginStorm = new LoginStorm(System::nanoTime);
  private final ConnectionLog log = new ConnectionLog();
  private final Incidents incidents = new Incidents(System::nanoTime);

  /** Returns the sink for disconnects, refusals and drops. */
  public Incidents incidents() {
    return incidents;
  }

  public LoginStorm loginStorm() {
    return loginStorm;
  }

  ConnectionLog log() {
    return log;
  }

  /** Connections that are open now. */
  public long connections() {
    return Math.max(0, accepted.sum() - ended.sum());
  }

  /** Connections that were accepted. */
  public long accepted() {
    return accepted.sum();
  }

  /** Connections that were closed at once because there were too many. */
  public long refused() {
    return refused.sum();
  }

  /** Connections that were closed because buffer memory was full and they made no progress. */
  public long evicted() {
    return evicted.sum();
  }

  /** Connections that were closed for invalid input or a timeout. */
  public long protocolErrors() {
    return protocolErrors.sum();
  }

  /** API keys that were not valid. */
  public long authenticationFailures() {
    return authenticationFailures.sum();
  }

  /** MQTT publishes with an unknown topic alias in the last ten minutes. */
  long unknownAliasesLately() {
    return unknownAliases.sum();
  }

  /** Invalid API keys in the last ten minutes. */
  long wrongKeysLately() {
    return wrongKeys.sum();
  }

  /** Requests that their API key does not permit: publishes, subscriptions and others. */
  public long notPermitted() {
    return notPermitted.sum();
  }

  /** Messages that were settled without delivery, because the subscriber may not read them. */
  public long deliveriesNotPermitted() {
    return deliveriesNotPermitted.sum();
  }

  public long receivedBytes() {
    return receivedBytes.sum();
  }

  /** Bytes written to sockets. */
  public long flushBytes() {
    return flushBytes.sum();
  }

  /** Writes to sockets; each may hold many frames. */
  public long flushBatches() {
    return flushBatches.sum();
  }

  /** Persistent MQTT sessions, connected or not. */
  public long sessions() {
    return sessions.sum();
  }

  /** The most persistent MQTT sessions; 0 until MQTT has started. */
  public long sessionLimit() {
    return sessionLimit;
  }

  /** Whether nine tenths of the persistent MQTT sessions are taken. */
  public boolean areSessionsShort() {
    return sessionLimit > 0 && 10 * sessions() >= 9 * sessionLimit;
  }

  /** MQTT clients that were refused because there were too many persistent sessions. */
  public long sessionsRefused() {
    return sessionsRefused.sum();
  }

  /** Messages that waited for an MQTT session or group and were dropped because of its limit. */
  public long queueDropped() {
    return queueDropped.sum();
  }

  /** Refused MQTT publishes at QoS 0, which the protocol cannot report to the client. */
  public long refusedUnanswered() {
    return refusedUnanswered.sum();
  }

  /** Notes the limit for persistent MQTT sessions. */
  public void limitSessions(int most) {
    sessionLimit = most;
  }

  /** Adjusts the number of persistent MQTT sessions. */
  public void countSessions(int more) {
    sessions.add(more);
  }

  /** Counts a client that was refused for the limit on sessions. */
  public void countSessionRefused() {
    sessionsRefused.increment();
  }

  /** Counts messages that were dropped for an MQTT queue's limit. */
  public void countQueueDropped(long messages) {
    queueDropped.add(messages);
  }

  /** Counts a refused publish whose client cannot be told. */
  public void countRefusedUnanswered() {
    refusedUnanswered.increment();
  }

  /** Counts an accepted connection. */
  public void countAccepted() {
    accepted.increment();
  }

  /** Counts the end of an accepted connection. */
  public void countEnded() {
    ended.increment();
  }

  /** Counts a connection that was refused for the limit on connections. */
  public void countRefused() {
    refused.increment();
  }

  /** Counts a connection that was closed to free its buffers. */
  public void countEvicted() {
    evicted.increment();
  }

  public void countProtocolError() {
    protocolErrors.increment();
  }

  public void countAuthenticationFailure() {
    authenticationFailures.increment();
    wrongKeys.add();
  }

  /** Counts a failed login that is no sign of a wrong or guessed key. */
  void countRefusedJwt() {
    authenticationFailures.increment();
  }

  /** Counts an MQTT publish with a topic alias that its connection does not have. */
  public void countUnknownAlias() {
    unknownAliases.add();
  }

  /** Counts a denied request. */
  public void countNotPermitted() {
    notPermitted.increment();
  }

  /** Counts a message that was dropped because the subscriber may not read it. */
  public void countDeliveryNotPermitted() {
    deliveriesNotPermitted.increment();
  }

  public void countReceived(int bytes) {
    receivedBytes.add(bytes);
  }

  /** Counts one write to a socket. */
  public void countFlush(int bytes) {
    flushBytes.add(bytes);
    flushBatches.increment();
  }
}
