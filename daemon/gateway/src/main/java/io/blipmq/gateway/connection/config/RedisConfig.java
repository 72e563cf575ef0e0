package io.blipmq.gateway.connection.config;

import java.time.Duration;

/**
 * The settings of the Redis protocol.
 *
 * @param ackDeadline how long a client may hold a message without acknowledging it
 * @param exact whether every move stores its value in a list, so that none is retried
 * @param masterName the name under which Sentinel clients find the leader
 * @param trimDeclared whether XADD trims a declared topic without the permission to manage
 * @param ackUndelivered whether XACK settles entries that have no recorded delivery
 * @param drainOnStop whether blocking commands get no new jobs in a clean stop
 */
public record RedisConfig(
    Duration ackDeadline,
    boolean exact,
    String masterName,
    boolean trimDeclared,
    boolean ackUndelivered,
    boolean drainOnStop) {
  /** Creates settings with which workers keep getting jobs in a clean stop. */
  public RedisConfig(
      Duration ackDeadline,
      boolean exact,
      String masterName,
      boolean trimDeclared,
      boolean ackUndelivered) {
    this(ackDeadline, exact, masterName, trimDeclared, ackUndelivered, false);
  }

  /** Creates settings with which XACK settles only delivered entries. */
  public RedisConfig(Duration ackDeadline, boolean exact, String masterName, boolean trimDeclared) {
    this(ackDeadline, exact, masterName, trimDeclared, false);
  }

  /** Creates settings that protect declared topics from trimming. */
  public RedisConfig(Duration ackDeadline, boolean exact, String masterName) {
    this(ackDeadline, exact, masterName, false);
  }

  /** Returns the settings that apply if none are configured. */
  public static RedisConfig defaults() {
    return new RedisConfig(Duration.ofHours(1), false, "mymaster");
  }
}
