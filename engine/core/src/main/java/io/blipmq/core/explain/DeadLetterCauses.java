package io.blipmq.core.explain;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.core.delivery.DeadLetters;
import io.blipmq.core.registry.DeadLetterTopics.Source;
import io.blipmq.core.registry.PendingDeadLetters;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Explains why messages became dead letters, from their headers. It never repeats a worker's own
 * text, which can quote the message: callers who may not read the message see findings too.
 * Stateless; may wait for the log.
 */
final class DeadLetterCauses {
  private static final int MAX_LETTERS = 200;
  private static final long MAX_BYTES = 1 << 20;

  private DeadLetterCauses() {}

  /** How the last attempt ended, and the remedy. */
  enum Cause {
    DEADLINE(
        "was not acknowledged before its deadline",
        "Make the consumer acknowledge its messages, extend the deadline while it works, or raise"
            + " the group's ack deadline."),
    FAILED("failed in the consumer", "Fix the error reported in the blip-dead-detail header."),
    REJECTED(
        "was rejected by the consumer", "Fix the problem that makes the consumer reject them."),
    WORKER_LOST(
        "was in flight when its consumer died",
        "Find out why these messages crash the consumer; it may be running out of memory."),
    /** A dead letter from an earlier release, which did not record the cause. */
    UNKNOWN("failed or passed its deadline", "Fix the cause.");

    final String text;
    final String remedy;

    Cause(String text, String remedy) {
      this.text = text;
      this.remedy = remedy;
    }

    static Cause of(Headers letter) {
      return switch (letter
          .get(DeadLetters.CAUSE)
          .or(() -> letter.get(DeadLetters.REASON))
          .orElse("")) {
        case "deadline" -> DEADLINE;
        case "failed" -> FAILED;
        case "rejected" -> REJECTED;
        case "worker-lost" -> WORKER_LOST;
        default -> UNKNOWN;
      };
    }
  }

  /** Counts the causes of the oldest pending dead letters; the most frequent cause comes first. */
  static List<Map.Entry<Cause, Long>> ofPending(List<Source> sample, PendingDeadLetters pending) {
    return sample.stream()
        .map(Source::letters)
        .flatMap(letters ->
            read(letters, pending.first(letters), sample.size()).entrySet().stream()
                .filter(letter -> pending.count(letters, letter.getKey(), letter.getKey() + 1) > 0))
        .collect(
            Collectors.groupingBy(
                letter -> Cause.of(letter.getValue()), TreeMap::new, Collectors.counting()))
        .entrySet()
        .stream()
        .sorted(Map.Entry.<Cause, Long>comparingByValue().reversed())
        .toList();
  }

  /** Reads the headers of a few dead letters, starting at an offset, in one of several topics. */
  private static NavigableMap<Long, Headers> read(Partition letters, long from, int topics) {
    NavigableMap<Long, Headers> found = new TreeMap<>();
    long[] bytes = {0};
    try {
      var ignored =
          MessageScan.run(
              letters,
              from,
              from + MAX_LETTERS / topics,
              (offset, letter) -> {
                found.put(offset, letter.headers());
                bytes[0] += letter.memoryBytes();
                return bytes[0] < MAX_BYTES / topics;
              });
    } catch (BlipException e) {
      // Other checks report a journal that cannot be read, or memory that is full.
    }
    return found;
  }
}
