package io.blipmq.api;

import io.blipmq.api.internal.Plural;
import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A summary of a group's dead letters that have been neither resent nor discarded. Immutable. */
public final class DeadLetterSummary {
  private final String topic;
  private final String group;
  private final String lettersTopic;
  private final long count;
  private final Optional<Instant> oldest;
  private final Map<String, Integer> reasons;
  private final Map<String, Integer> causes;

  // style: one parameter for each field
  private DeadLetterSummary(
      String topic,
      String group,
      String lettersTopic,
      long count,
      Optional<Instant> oldest,
      Map<String, Integer> reasons,
      Map<String, Integer> causes) {
    this.topic = topic;
    this.group = group;
    this.lettersTopic = lettersTopic;
    this.count = count;
    this.oldest = oldest;
    this.reasons = Collections.unmodifiableMap(new TreeMap<>(reasons));
    this.causes = Collections.unmodifiableMap(new TreeMap<>(causes));
  }

  /** Creates an instance. Intended for implementations of {@link Admin}. */
  public static DeadLetterSummary of(
      String topic, String group, String lettersTopic, long count, Optional<Instant> oldest) {
    return new DeadLetterSummary(topic, group, lettersTopic, count, oldest, Map.of(), Map.of());
  }

  /** Returns a copy with the given counts by reason and by cause. */
  public DeadLetterSummary withCounts(Map<String, Integer> reasons, Map<String, Integer> causes) {
    return new DeadLetterSummary(topic, group, lettersTopic, count, oldest, reasons, causes);
  }

  /** Returns the topic that the messages were published to. */
  public String topic() {
    return topic;
  }

  /** Returns the group that failed to process the messages. */
  public String group() {
    return group;
  }

  /** Returns the dead-letter topic, which you can pass to {@link Admin#browse}. */
  public String lettersTopic() {
    return lettersTopic;
  }

  /** Returns the number of dead letters. */
  public long count() {
    return count;
  }

  /** Returns when the oldest message became a dead letter, or empty if that is not recorded. */
  public Optional<Instant> oldest() {
    return oldest;
  }

  /** Returns counts by reason for the oldest 1,000 dead letters, sorted by reason. */
  public Map<String, Integer> reasons() {
    return reasons;
  }

  /**
   * Returns counts by the cause of the last failure for the oldest 1,000 dead letters, sorted by
   * cause.
   */
  public Map<String, Integer> causes() {
    return causes;
  }

  @Override
  public String toString() {
    return Plural.plain(count, "dead letter") + " of group " + group + " of " + topic;
  }
}
