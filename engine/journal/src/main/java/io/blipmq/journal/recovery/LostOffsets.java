package io.blipmq.journal.recovery;

import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.segment.SegmentAudit;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Works out which offsets were lost with missing records: those that a partition skips after a gap
 * in the log. They may include QoS 0 messages, which were never in the log. The replay and the
 * offline tool feed it the log in order. Not thread-safe.
 */
public final class LostOffsets {
  private static final int INITIAL_SLOTS = 64;
  private static final int MAX_RANGES = 1_000;

  /** Added to offsets in {@code next}, so that 0 can mark a free slot and 1 an unknown offset. */
  private static final int KNOWN = 2;

  private static final int UNKNOWN = 1;

  private long[] keys = new long[INITIAL_SLOTS];

  /** The offset that comes next in each partition. */
  private long[] next = new long[INITIAL_SLOTS];

  /** The number of gaps when each partition was last seen. */
  private int[] gapsSeen = new int[INITIAL_SLOTS];

  private int partitions;

  /** The first missing record of each gap. */
  private final List<Long> gaps = new ArrayList<>();

  /** The initial {@code next} of a new partition: offset 0, or unknown. */
  private int unseen = KNOWN;

  private final List<Skipped> skipped = new ArrayList<>();
  private long more;

  /** Offsets that were skipped across a range of gaps. */
  private record Skipped(SegmentAudit.Range lost, int fromGap, int toGap) {}

  /** Notes a gap that starts at the given record id. */
  public void gap(long id) {
    gaps.add(id);
  }

  /** Notes that earlier records were not read, so a new partition may begin at any offset. */
  public void incomplete() {
    unseen = UNKNOWN;
  }

  /** Notes that records were deleted on purpose here, so every partition may skip offsets. */
  public void reclaimed() {
    incomplete();
    for (int i = 0; i < next.length; i++) {
      next[i] = Math.min(next[i], UNKNOWN);
    }
  }

  /** Takes the next record of the log. */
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
      default -> {} // The other records have no offsets.
    }
  }

  /** Offsets before a topic's first offset never existed, so they are not lost. */
  private void begin(LogRecord.TopicCreated created) {
    for (int i = 0; created.firstOffset() > 0 && i < created.options().partitions(); i++) {
      int at = place(IndexDescriptor.key(created.topic(), i));
      // After a lap, the number may have had another topic before.
      if (next[at] == KNOWN || (created.lap() > 0 && next[at] > KNOWN)) {
        next[at] = Math.max(next[at], KNOWN + created.firstOffset());
      }
    }
  }

  /** Notes a partition's messages from {@code first} (inclusive) to {@code end} (exclusive). */
  public void see(int topic, int partition, long first, long end) {
    if (partition == LogRecord.Delay.PARTITION) {
      // All topics share the numbers of delayed messages, so each topic skips some.
      return;
    }
    int at = place(IndexDescriptor.key(topic, partition));
    long expected = next[at] - KNOWN;
    if (gaps.size() > gapsSeen[at] && expected >= 0 && first > expected) {
      if (skipped.size() < MAX_RANGES) {
        var lost = new SegmentAudit.Range(topic, partition, expected, first - 1);
        skipped.add(new Skipped(lost, gapsSeen[at], gaps.size()));
      } else {
        more++;
      }
    }
    gapsSeen[at] = gaps.size();
    next[at] = Math.max(next[at], end + KNOWN);
  }

  /** Returns the offsets lost in those gaps whose first missing id the predicate accepts. */
  public List<SegmentAudit.Range> found(LongPredicate isLoss) {
    return skipped.stream()
        .filter(one ->
            gaps.subList(one.fromGap(), one.toGap()).stream().anyMatch(gap -> isLoss.test(gap)))
        .map(Skipped::lost)
        .toList();
  }

  /** Returns the number of lost ranges that were left out because of the limit. */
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
