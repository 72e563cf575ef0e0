package io.blipmq.api;

import java.time.Instant;
import java.util.Optional;

/**
 * Selects a page of {@linkplain Admin#delayed delayed messages}. Immutable; the methods that set
 * something return changed copies.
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

  /** Keeps only the messages of one topic. */
  public DelayedQuery withTopic(String topic) {
    return new DelayedQuery(Optional.of(topic), key, afterMillis, afterId, max);
  }

  /** Keeps only the messages with this key. */
  public DelayedQuery withKey(String key) {
    return new DelayedQuery(topic, Optional.of(key), afterMillis, afterId, max);
  }

  /** Sets the most messages of a page, at least 1. The broker may return fewer. */
  public DelayedQuery withMax(int max) {
    return new DelayedQuery(topic, key, afterMillis, afterId, max);
  }

  /** Continues after a message: pass the due time and id of the last one of the page before. */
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

  /** Returns the due time that {@link #after} has set; before 1970 for the first page. */
  public Instant afterDue() {
    return Instant.ofEpochMilli(afterMillis);
  }

  /** Returns the id that {@link #after} has set; -1 for the first page. */
  public long afterId() {
    return afterId;
  }

  /** Returns the most messages of a page. */
  public int max() {
    return max;
  }
}
