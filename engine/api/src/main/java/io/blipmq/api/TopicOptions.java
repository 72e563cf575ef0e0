package io.blipmq.api;

import java.time.Duration;
import java.util.Optional;

/**
 * Options for creating or altering a topic.
 *
 * @param partitions the number of partitions, 1 to {@value #MAX_PARTITIONS}; it cannot be changed
 *     later
 * @param retention the limits on what the topic keeps, regardless of its subscriptions. If empty,
 *     the topic keeps everything that a subscription still needs, plus the broker's default history
 *     for late subscribers.
 * @param whenFull what happens when the retention's message or byte limit is reached
 * @param defaultTtl the time to live for messages that have none, or zero for the broker's default
 * @param capacity how many messages a subscription may fall behind in memory unless it sets its own
 *     capacity, or 0 for the broker's default. Pattern subscriptions do not use the topic's value.
 * @param overflow the overflow policy for those subscriptions, or empty for the broker's default
 */
public record TopicOptions(
    int partitions,
    Optional<Retention> retention,
    WhenFull whenFull,
    Duration defaultTtl,
    int capacity,
    Optional<OverflowPolicy> overflow) {
  /** The maximum number of partitions in a topic. */
  public static final int MAX_PARTITIONS = 1_024;

  private static final TopicOptions DEFAULTS =
      new TopicOptions(
          1, Optional.empty(), WhenFull.EVICT_OLDEST, Duration.ZERO, 0, Optional.empty());

  public TopicOptions {
    if (partitions < 1 || partitions > MAX_PARTITIONS) {
      throw new BlipException.InvalidRequest(
          partitions + " partitions; use 1 to " + MAX_PARTITIONS);
    }
    if (defaultTtl.isNegative()) {
      throw new BlipException.InvalidRequest(
          "default TTL " + Units.text(defaultTtl) + "; use zero or more");
    }
    if (capacity < 0) {
      throw new BlipException.InvalidRequest(
          "subscription capacity " + capacity + "; use 1 or more, or 0 for the broker's default");
    }
    boolean bounded = retention.map(most -> most.messages() > 0 || most.bytes() > 0).orElse(false);
    if (whenFull != WhenFull.EVICT_OLDEST && !bounded) {
      throw new BlipException.InvalidRequest(
          whenFull.text()
              + " when full, but the topic is never full; give its retention a number of messages"
              + " or bytes");
    }
  }

  /**
   * Returns options for one partition, with the broker's default retention, time to live, capacity
   * and overflow policy.
   */
  public static TopicOptions defaults() {
    return DEFAULTS;
  }

  /** Sets the number of partitions, from 1 to {@value #MAX_PARTITIONS}. */
  public TopicOptions withPartitions(int partitions) {
    return new TopicOptions(partitions, retention, whenFull, defaultTtl, capacity, overflow);
  }

  /** Sets the retention, leaving {@link #whenFull} unchanged. */
  public TopicOptions withRetention(Retention retention) {
    return withRetention(retention, whenFull);
  }

  /**
   * Sets the retention and what happens when its message or byte limit is reached.
   *
   * @throws BlipException.InvalidRequest if {@code whenFull} is {@code BLOCK} or {@code FAIL} and
   *     the retention limits neither messages nor bytes
   */
  public TopicOptions withRetention(Retention retention, WhenFull whenFull) {
    return new TopicOptions(
        partitions, Optional.of(retention), whenFull, defaultTtl, capacity, overflow);
  }

  /** Selects the broker's default retention, and resets {@link #whenFull} to its default. */
  public TopicOptions withDefaultRetention() {
    return new TopicOptions(
        partitions, Optional.empty(), WhenFull.EVICT_OLDEST, defaultTtl, capacity, overflow);
  }

  /** Sets the time to live for messages that have none. Zero selects the broker's default. */
  public TopicOptions withDefaultTtl(Duration ttl) {
    return new TopicOptions(partitions, retention, whenFull, ttl, capacity, overflow);
  }

  /** Sets the default capacity of the topic's subscriptions. Zero selects the broker's default. */
  public TopicOptions withCapacity(int messages) {
    return new TopicOptions(partitions, retention, whenFull, defaultTtl, messages, overflow);
  }

  /** Sets the default overflow policy of the topic's subscriptions. */
  public TopicOptions withOverflow(OverflowPolicy policy) {
    return new TopicOptions(
        partitions, retention, whenFull, defaultTtl, capacity, Optional.of(policy));
  }
}
