package io.blipmq.api;

import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The dead letters of one group that have been neither resent nor discarded. Immutable. */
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

  /** Creates one; for implementations of {@link Admin}. */
  public static DeadLetterSummary of(
      String topic, String group, String lettersTopic, long count, Optional<Instant> oldest) {
    return new DeadLetterSummary(topic, group, lettersTopic, count, oldest, Map.of(), Map.of());
  }

  /** Returns a copy with these numbers of letters by reason and by cause. */
  public DeadLetterSummary withCounts(Map<String, Integer> reasons, Map<String, Integer> causes) {
    return new DeadLetterSummary(topic, group, lettersTopic, count, oldest, reasons, causes);
  }

  /** Returns the topic that the messages were published to. */
  public String topic() {
    return topic;
  }

  /** Returns the group that gave up on them. */
  public String group() {
    return group;
  }

  /** Returns the topic that holds the letters, for {@link Admin#browse}. */
  public String lettersTopic() {
    return lettersTopic;
  }

  /** Returns the number of letters. */
  public long count() {
    return count;
  }

  /** Returns when the oldest became a dead letter; empty if it does not say. */
  public Optional<Instant> oldest() {
    return oldest;
  }

  /** Returns how many of the oldest 1,000 letters have each reason, sorted by reason. */
  public Map<String, Integer> reasons() {
    return reasons;
  }

  /**
   * Returns how many of the oldest 1,000 letters have each cause of the last failure, sorted by
   * cause.
   */
  public Map<String, Integer> causes() {
    return causes;
  }

  @Override
  public String toString() {
    return count + " dead letters of group " + group + " of " + topic;
  }
}
