package io.blipmq.gateway.connection.config;

import java.time.Duration;

/**
 * What the broker grants MQTT clients, and keeps for those that are away.
 *
 * @param maxSessions sessions that outlive their connection, at a time, at least 1
 * @param maxSessionExpiry the longest that a session outlives its connection; zero for as long as
 *     its client asks for
 * @param maxQueuedMessages that wait for a session, or for a group that MQTT clients have made; 0
 *     for no limit
 * @param willGrace how long clients have to come back to a broker that has taken over from another
 *     one, before it publishes the wills of those that are missing
 * @param queueQos0 whether messages wait for the QoS 0 subscriptions of a client that is away
 * @param maxKeepAlive the longest keep alive of an MQTT 5 client; zero for as long as it asks for
 * @param paceShared whether a slow member of a shared subscription gets few messages at a time
 */
public record MqttConfig(
    int maxSessions,
    Duration maxSessionExpiry,
    long maxQueuedMessages,
    Duration willGrace,
    boolean queueQos0,
    Duration maxKeepAlive,
    boolean paceShared) {
  /** These limits, and the defaults for the rest. */
  public MqttConfig(
      int maxSessions, Duration maxSessionExpiry, long maxQueuedMessages, Duration willGrace) {
    this(maxSessions, maxSessionExpiry, maxQueuedMessages, willGrace, false, Duration.ZERO, true);
  }

  /** The documented defaults. */
  public static MqttConfig defaults() {
    return new MqttConfig(50_000, Duration.ZERO, 0, Duration.ZERO);
  }

  public MqttConfig withQueueQos0(boolean queue) {
    return new MqttConfig(
        maxSessions,
        maxSessionExpiry,
        maxQueuedMessages,
        willGrace,
        queue,
        maxKeepAlive,
        paceShared);
  }

  public MqttConfig withMaxKeepAlive(Duration max) {
    return new MqttConfig(
        maxSessions, maxSessionExpiry, maxQueuedMessages, willGrace, queueQos0, max, paceShared);
  }

  public MqttConfig withPaceShared(boolean pace) {
    return new MqttConfig(
        maxSessions, maxSessionExpiry, maxQueuedMessages, willGrace, queueQos0, maxKeepAlive, pace);
  }
}
