package io.blipmq.gateway.connection.config;

import java.time.Duration;

/**
 * The settings of the Redis protocol.
 *
 * @param ackDeadline how long a client may hold a message without acknowledging it
 * @param exact whether every move stores its value in a list, so that none is retried
 * @param masterName the name under which Sentinel clients find the leader
 * @param drainOnStop whether blocking commands get no new jobs in a clean stop
 */
public record RedisConfig(
    Duration ackDeadline, boolean exact, String masterName, boolean drainOnStop) {
  /** Returns the settings that apply if none are configured. */
  public static RedisConfig defaults() {
    return new RedisConfig(Duration.ofHours(1), true, "mymaster", true);
  }
}
