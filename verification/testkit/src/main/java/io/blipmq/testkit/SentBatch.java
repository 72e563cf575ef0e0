package io.blipmq.testkit;

import io.blipmq.api.Durability;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Messages that were published as a unit. Guarded by its {@link Promises}. */
public final class SentBatch {
  /** How the publication ended, as far as that is known. */
  enum Outcome {
    /** The outcome is not known yet. */
    OPEN,
    /** It was confirmed, or one of its messages was delivered: it is stored. */
    STORED,
    /** It was refused: it must not be delivered. */
    REFUSED,
    /** The broker ended or failed before it answered, so the batch may or may not be stored. */
    UNKNOWN
  }

  final TopicLife topic;
  final Terms terms;
  final int first;
  final long sentAt;

  /** How many messages were sent to the topic before this batch. */
  final long before;

  private final List<@Nullable String> keys;
  Outcome outcome = Outcome.OPEN;
  Durability worth = Durability.MEMORY;
  long confirmedAt;
  int partition;

  /** When the batch's offset became known, by the model's clock. */
  long placedAt;

  /** The first message's offset; negative while it is not known. */
  long offset = -1;

  SentBatch(TopicLife topic, Terms terms, int first, long sentAt, List<@Nullable String> keys) {
    this.topic = topic;
    this.terms = terms;
    this.first = first;
    this.sentAt = sentAt;
    this.before = topic.sent;
    this.keys = keys;
  }

  /** Returns the number of messages. */
  public int count() {
    return keys.size();
  }

  /** The numbers of its messages, in order. */
  public List<Integer> numbers() {
    List<Integer> numbers = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      numbers.add(first + i);
    }
    return numbers;
  }

  /** The name of the topic it was sent to. */
  public String topic() {
    return topic.name;
  }

  /** Whether it goes to the journal. */
  public boolean journaled() {
    return terms.journaled();
  }

  @Nullable String key(int number) {
    return keys.get(number - first);
  }

  /** Whether the broker may have stored the batch. */
  boolean mayBeStored() {
    return outcome == Outcome.STORED || outcome == Outcome.UNKNOWN;
  }

  boolean placed() {
    return offset >= 0;
  }

  /** Forgets the batch's offset, which is no longer known. */
  void displace() {
    if (placed()) {
      numbers().forEach(number -> topic.free(partition, offset(number)));
      offset = -1;
    }
  }

  long offset(int number) {
    return offset + number - first;
  }

  /** Whether the batch must reach every group that existed before it, as far as is known now. */
  boolean owed() {
    boolean passed = placed() && topic.isBehind(partition, offset, topic.keeps);
    boolean retained = topic.sent - before + 2 * topic.delayed <= topic.keeps && !passed;
    return outcome == Outcome.STORED
        && terms.journaled()
        && terms.expiresMillis() == 0
        && !topic.deleted
        && retained;
  }

  String describe(int number) {
    String key = key(number);
    return "message %d of topic %s (%s%s%s)"
        .formatted(
            number,
            topic.name,
            outcome == Outcome.STORED ? "stored, worth " + worth : outcome,
            placed() ? ", partition " + partition + ", offset " + offset(number) : "",
            key == null ? "" : ", key " + key);
  }
}
