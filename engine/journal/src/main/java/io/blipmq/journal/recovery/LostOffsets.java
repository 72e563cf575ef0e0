package io.blipmq.journal.recovery;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.MessageLog;
import io.blipmq.journal.format.IndexDescriptor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Which offsets are missing where records are: what a partition skips behind a gap in the log.
 * Messages that were never in the log, those of QoS 0, are among them if they lie there. A start
 * and the offline tool show it the log in order. One thread.
 */
public final class LostOffsets {
  private static final int LEAST = 64;
  private static final int MOST = 1_000;

  /** Added to an offset in {@code next}, where 0 says that there is no such partition. */
  private static final int KNOWN = 2;

  private static final int UNKNOWN = 1;

  private long[] keys = new long[LEAST];

  /** The offset that comes next in each partition. */
  private long[] next = new long[LEAST];

  /** How many gaps there had been when the partition was seen last. */
  private int[] gapsSeen = new int[LEAST];

  private int partitions;

  /** The first missing record of each gap. */
  private final List<Long> gaps = new ArrayList<>();

  /** What is expected of a partition that has not been seen yet: everything, or nothing known. */
  private int unseen = KNOWN;

  private final List<Skipped> skipped = new ArrayList<>();
  private long more;

  /**
   * Offsets of a partition that may be lost.
   *
   * @param from the first
   * @param to the last
   * @param gap the first missing record of the gap that may have held them; of the last one, if
   *     several may
   */
  public record Lost(int topic, int partition, long from, long to, long gap) {}

  /** Offsets that were skipped somewhere behind these gaps. */
  private record Skipped(Lost lost, int fromGap, int toGap) {}

  /** Records from an id on are missing here. */
  public void gap(long id) {
    gaps.add(id);
  }

  /** What came before is not all known: a partition that is seen first may begin anywhere. */
  public void incomplete() {
    unseen = UNKNOWN;
  }

  /** The next record of the log. */
  public void see(LogRecord record) {
    switch (record) {
      case LogRecord.Publish publish ->
          see(
              publish.topic(),
              publish.partition(),
              publish.firstOffset(),
              publish.firstOffset() + publish.messages().size());
      case LogRecord.Release release ->
          see(release.topic(), release.partition(), release.offset(), release.offset() + 1);
      case LogRecord.PartitionState state ->
          see(state.topic(), state.partition(), state.nextOffset(), state.nextOffset());
      case LogRecord.TopicCreated created -> begin(created);
      default -> {} // The others have no offsets.
    }
  }

  /** The offsets before a topic's first one never were. */
  private void begin(LogRecord.TopicCreated created) {
    for (int i = 0; created.firstOffset() > 0 && i < created.options().partitions(); i++) {
      int at = place(IndexDescriptor.key(created.topic(), i));
      if (next[at] == KNOWN) {
        next[at] += created.firstOffset();
      }
    }
  }

  /** Messages of a partition, from an offset to before another. */
  public void see(int topic, int partition, long first, long end) {
    int at = place(IndexDescriptor.key(topic, partition));
    long expected = next[at] - KNOWN;
    if (gaps.size() > gapsSeen[at] && expected >= 0 && first > expected) {
      if (skipped.size() < MOST) {
        var lost = new Lost(topic, partition, expected, first - 1, gaps.getLast());
        skipped.add(new Skipped(lost, gapsSeen[at], gaps.size()));
      } else {
        more++;
      }
    }
    gapsSeen[at] = gaps.size();
    next[at] = Math.max(next[at], end + KNOWN);
  }

  /** What was found, behind gaps that are losses; by their first missing record. */
  public List<Lost> found(LongPredicate isLoss) {
    return skipped.stream()
        .filter(one ->
            gaps.subList(one.fromGap(), one.toGap()).stream().anyMatch(gap -> isLoss.test(gap)))
        .map(Skipped::lost)
        .toList();
  }

  /** Tells whoever reads the log. */
  void tell(MessageLog.Reader reader) {
    for (Lost one : found(lost -> true)) {
      reader.lost(one.topic(), one.partition(), one.from(), one.to() + 1);
    }
  }

  /** How many more there were than are told. */
  public long more() {
    return more;
  }

  private int place(long key) {
    if (2 * partitions >= keys.length) {
      grow();
    }
    int at = slot(key);
    if (next[at] == 0) {
      keys[at] = key;
      next[at] = unseen;
      partitions++;
    }
    return at;
  }

  private int slot(long key) {
    int mask = keys.length - 1;
    int at = (int) ((key * 0x9E37_79B9_7F4A_7C15L) >>> 32) & mask;
    while (next[at] != 0 && keys[at] != key) {
      at = (at + 1) & mask;
    }
    return at;
  }

  private void grow() {
    long[] oldKeys = keys;
    long[] oldNext = next;
    int[] oldSeen = gapsSeen;
    keys = new long[2 * oldKeys.length];
    next = new long[keys.length];
    gapsSeen = new int[keys.length];
    for (int i = 0; i < oldKeys.length; i++) {
      if (oldNext[i] != 0) {
        int at = slot(oldKeys[i]);
        keys[at] = oldKeys[i];
        next[at] = oldNext[i];
        gapsSeen[at] = oldSeen[i];
      }
    }
  }
}
