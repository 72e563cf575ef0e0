package io.blipmq.gateway.connection.config;

import java.time.Duration;

/**
 * The settings of the MQTT protocol.
 *
 * @param maxSessions the most persistent sessions, at least 1
 * @param maxSessionExpiry the longest that a session outlives its connection; zero for no limit
 * @param maxQueuedMessages the largest backlog of a session, or of a group created over MQTT; 0 for
 *     no limit
 * @param willGrace how long clients have to reconnect to a new leader before it publishes their
 *     wills
 * @param queueQos0 whether messages wait for an offline client's QoS 0 subscriptions
 * @param maxKeepAlive the longest keep alive of an MQTT 5 client; zero for no limit
 * @param paceShared whether a slow member of a shared subscription gets few messages at a time
 * @param strictPacing whether a paced member gets no further messages while it is silent
 * @param maxTopicAliases how many topic aliases an MQTT 5 client may use for its publishes
 */
public record MqttConfig(
    int maxSessions,
    Duration maxSessionExpiry,
    long maxQueuedMessages,
    Duration willGrace,
    boolean queueQos0,
    Duration maxKeepAlive,
    boolean paceShared,
    boolean strictPacing,
    int maxTopicAliases) {
  /** Creates a configuration with these limits, and the defaults for the rest. */
  public MqttConfig(
      int maxSessions, Duration maxSessionExpiry, long maxQueuedMessages, Duration willGrace) {
    this(
        maxSessions,
        maxSessionExpiry,
        maxQueuedMessages,
        willGrace,
        false,
        Duration.ZERO,
        true,
        false,
        10);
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
        paceShared,
        strictPacing,
        maxTopicAliases);
  }

  public MqttConfig withMaxKeepAlive(Duration max) {
    return new MqttConfig(
        maxSessions,
        maxSessionExpiry,
        maxQueuedMessages,
        willGrace,
        queueQos0,
        max,
        paceShared,
        strictPacing,
        maxTopicAliases);
  }

  public MqttConfig withPaceShared(boolean pace) {
    return new MqttConfig(
        maxSessions,
        maxSessionExpiry,
        maxQueuedMessages,
        willGrace,
        queueQos0,
        maxKeepAlive,
        pace,
        strictPacing,
        maxTopicAliases);
  }

  public MqttConfig withStrictPacing(boolean strict) {
    return new MqttConfig(
        maxSessions,
        maxSessionExpiry,
        maxQueuedMessages,
        willGrace,
        queueQos0,
        maxKeepAlive,
        paceShared,
        strict,
        maxTopicAliases);
  }

  public MqttConfig withMaxTopicAliases(int max) {
    return new MqttConfig(
        maxSessions,
        maxSessionExpiry,
        maxQueuedMessages,
        willGrace,
        queueQos0,
        maxKeepAlive,
        paceShared,
        strictPacing,
        max);
  }
}
