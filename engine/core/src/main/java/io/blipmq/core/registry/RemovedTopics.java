package io.blipmq.core.registry;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blipmq.api.TopicName;
import io.blipmq.api.internal.Patterns;
import io.blipmq.core.delivery.UpstreamLoss;
import io.blipmq.core.topic.arrival.ArrivalClock;
import io.blipmq.core.topic.arrival.ArrivalMark;
import io.blipmq.core.topic.arrival.Missed;
import io.blipmq.core.topic.arrival.Removal;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SequencedMap;

/**
 * The last {@value #MAX_ENTRIES} removals that no partition remembers: deleted and expired topics,
 * and QoS 0 messages that a restart or a resting topic has dropped. Of earlier ones, only the
 * highest arrival number and the latest moment are known. Guarded by {@link Epochs}.
 *
 * <p>It keeps the latest {@link UpstreamLoss} of each topic or pattern in the same way. Of those,
 * only the highest number is stored, because a mirror reports a loss at each start anyway.
 */
final class RemovedTopics {
  static final int MAX_ENTRIES = 1_024;
  private static final int ENTRY_BYTES = 72;

  /** The name stays out of the reason, because the subscriber may not be allowed to see it. */
  static final String REASON = "a topic was removed, or its QoS 0 messages were dropped";

  /** The size of a stored entry without its name. */
  private static final int STORED_BYTES = 2 * Long.BYTES + 1 + Integer.BYTES;

  private static final long ANY_OFFSET = Long.MAX_VALUE - 1;
  private static final Comparator<Entry> BY_ARRIVAL =
      Comparator.comparingLong(entry -> entry.removal().arrival());
  private static final int WHOLE = 1;
  private static final int MEMORY_ONLY = 2;

  private final MemoryBudget budget;
  private Queue<Entry> entries = new ArrayDeque<>();

  /** The arrival numbers of the losses by pattern, oldest first. */
  private final SequencedMap<String, Long> losses = new LinkedHashMap<>();

  /** Stands for all removals and losses that it no longer keeps. */
  private Removal forgotten = Removal.inEarlierRun(0, ANY_OFFSET);

  /**
   * One topic's removal.
   *
   * @param whole whether each subscriber with an earlier bookmark lacks the last message. That
   *     requires one partition, which all of them read
   * @param memoryOnly whether the journal still has the topic's other messages
   * @param overtakes whether the last message existed only in memory; not stored
   */
  private record Entry(
      String topic, Removal removal, boolean whole, boolean memoryOnly, boolean overtakes) {
    boolean isCoveredBy(ArrivalMark passed) {
      return memoryOnly && endsBefore(passed);
    }

    /** An offset says nothing about the other partitions. */
    boolean endsBefore(ArrivalMark passed) {
      return overtakes && passed.covers(removal.arrival(), whole ? removal.offset() : ANY_OFFSET);
    }

    long bytes() {
      return ENTRY_BYTES + MemoryBudget.textBytes(topic);
    }
  }

  /** What a subscriber has missed, and why. */
  record Finding(Missed missed, String reason) {}

  RemovedTopics(MemoryBudget budget) {
    this.budget = budget;
  }

  void add(String topic, Removal removal, boolean whole, boolean memoryOnly) {
    add(topic, removal, whole, memoryOnly, memoryOnly);
  }

  void add(String topic, Removal removal, boolean whole, boolean memoryOnly, boolean overtakes) {
    if (removal.arrival() == 0) {
      return;
    }
    var entry = new Entry(topic, removal, whole, memoryOnly, overtakes);
    entries.add(entry);
    budget.state().take(entry.bytes());
    while (entries.size() > maxEntries()) {
      Entry oldest = entries.remove();
      budget.state().take(-oldest.bytes());
      forget(oldest.removal().arrival(), oldest.removal().moment());
    }
  }

  /**
   * From now on, forgets the removals of the earliest messages first. A stop removes all topics at
   * once, and only the latest messages can concern a subscriber that has kept up.
   */
  void keepLatestMessages() {
    Queue<Entry> sorted = new PriorityQueue<>(BY_ARRIVAL);
    sorted.addAll(entries);
    entries = sorted;
  }

  private void forget(long arrival, long moment) {
    long highest = Math.max(forgotten.arrival(), arrival);
    forgotten = new Removal(highest, ANY_OFFSET, Math.max(forgotten.moment(), moment));
  }

  /** With little memory, the topics that exist matter more. */
  private long maxEntries() {
    return Math.min(MAX_ENTRIES, budget.state().limitBytes() / (64 * ENTRY_BYTES));
  }

  void addLoss(String pattern, long arrival) {
    if (losses.putLast(pattern, arrival) == null) {
      budget.state().take(ENTRY_BYTES + MemoryBudget.textBytes(pattern));
    }
    while (losses.size() > maxEntries()) {
      Map.Entry<String, Long> oldest = losses.pollFirstEntry();
      budget.state().take(-ENTRY_BYTES - MemoryBudget.textBytes(oldest.getKey()));
      forget(oldest.getValue(), oldest.getValue());
    }
  }

  /**
   * Finds the removals that concern a subscriber of a topic or pattern; see {@link Epochs#resume}.
   */
  Finding find(String pattern, ArrivalMark subscriber, ArrivalMark passed, ArrivalClock clock) {
    Finding found =
        forgotten.arrival() > 0 && forgotten.concerns(subscriber, clock)
            ? new Finding(Missed.POSSIBLE, "more topics were removed than the broker remembers")
            : new Finding(Missed.NONE, "");
    for (Map.Entry<String, Long> loss : losses.entrySet()) {
      if (loss.getValue() > Math.max(subscriber.arrival(), subscriber.since())
          && Patterns.overlap(pattern, loss.getKey())) {
        found = new Finding(Missed.POSSIBLE, UpstreamLoss.REASON);
      }
    }
    for (Entry entry : entries) {
      boolean isPattern = Patterns.hasWildcard(entry.topic());
      if (entry.removal().concerns(subscriber, clock)
          && !entry.isCoveredBy(passed)
          && (isPattern
              ? Patterns.overlap(pattern, entry.topic())
              : TopicName.matches(pattern, entry.topic()))) {
        if (entry.whole()
            && (!isPattern || Patterns.covers(pattern, entry.topic()))
            && !entry.removal().mayPrecede(subscriber)
            && !entry.endsBefore(passed)) {
          return new Finding(Missed.CERTAIN, REASON);
        }
        found = new Finding(Missed.POSSIBLE, REASON);
      }
    }
    return found;
  }

  /** Returns the memory that the removals and losses take. */
  long bytes() {
    return entries.stream().mapToLong(Entry::bytes).sum()
        + losses.keySet().stream()
            .mapToLong(key -> ENTRY_BYTES + MemoryBudget.textBytes(key))
            .sum();
  }

  /** Returns the most that {@link #encode} writes. */
  int maxBytes() {
    int names = entries.stream().mapToInt(entry -> 3 * entry.topic().length()).sum();
    return Long.BYTES + entries.size() * STORED_BYTES + names;
  }

  void encode(ByteBuffer out) {
    out.putLong(losses.values().stream().reduce(forgotten.arrival(), Math::max));
    for (Entry entry : entries.stream().sorted(BY_ARRIVAL).toList()) {
      byte[] name = entry.topic().getBytes(UTF_8);
      out.putLong(entry.removal().arrival()).putLong(entry.removal().offset());
      int flags = (entry.whole() ? WHOLE : 0) | (entry.memoryOnly() ? MEMORY_ONLY : 0);
      out.put((byte) flags).putInt(name.length).put(name);
    }
  }

  void decode(ByteBuffer in) {
    forgotten = Removal.inEarlierRun(in.getLong(), ANY_OFFSET);
    while (in.hasRemaining()) {
      Removal removal = Removal.inEarlierRun(in.getLong(), in.getLong());
      int flags = in.get();
      byte[] name = new byte[in.getInt()];
      in.get(name);
      add(new String(name, UTF_8), removal, (flags & WHOLE) != 0, (flags & MEMORY_ONLY) != 0);
    }
  }
}
