package io.blipmq.api;

import java.time.Instant;
import java.util.Optional;

/**
 * Selects a page of {@linkplain Admin#delayed delayed messages}. Instances are immutable; the
 * methods that set an option return modified copies.
 */
public final class DelayedQuery {
  private static final DelayedQuery ALL =
      new DelayedQuery(Optional.empty(), Optional.empty(), -1, -1, 100);

  private final Optional<String> topic;
  private final Optional<String> key;
  private final long afterMillis;
  private final long afterId;
  private final int max;

  private DelayedQuery(
      Optional<String> topic, Optional<String> key, long afterMillis, long afterId, int max) {
    this.topic = topic;
    this.key = key;
    this.afterMillis = afterMillis;
    this.afterId = afterId;
    this.max = max;
  }

  /** Selects the first 100 messages of all topics. */
  public static DelayedQuery all() {
    return ALL;
  }

  /** Selects only the messages of the given topic. */
  public DelayedQuery withTopic(String topic) {
    return new DelayedQuery(Optional.of(topic), key, afterMillis, afterId, max);
  }

  /** Selects only the messages with the given key. */
  public DelayedQuery withKey(String key) {
    return new DelayedQuery(topic, Optional.of(key), afterMillis, afterId, max);
  }

  /** Sets the maximum number of messages per page, at least 1. The broker may return fewer. */
  public DelayedQuery withMax(int max) {
    return new DelayedQuery(topic, key, afterMillis, afterId, max);
  }

  /** Selects the next page, given the due time and id of the last message on the previous page. */
  public DelayedQuery after(Instant due, long id) {
    return new DelayedQuery(topic, key, due.toEpochMilli(), id, max);
  }

  /** Returns the topic; empty for all. */
  public Optional<String> topic() {
    return topic;
  }

  /** Returns the key; empty for all. */
  public Optional<String> key() {
    return key;
  }

  /** Returns the due time set by {@link #after}, or a time before 1970 for the first page. */
  public Instant afterDue() {
    return Instant.ofEpochMilli(afterMillis);
  }

  /** Returns the id set by {@link #after}, or -1 for the first page. */
  public long afterId() {
    return afterId;
  }

  /** Returns the maximum number of messages per page. */
  public int max() {
    return max;
  }
}
