package io.blipmq.core.delivery.outcome;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SettledRanges;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A cursor's settled offsets, and the part of them that its next journal record must contain.
 * Guarded by the subscription's lock.
 *
 * <p>A record is <i>whole</i>, with all settled ranges, if there are few ranges, and also at first,
 * after a seek, and after the journal has refused a record. Otherwise it has only the ranges
 * settled since the last record. So its size does not grow with the number of messages that wait
 * between settled ones.
 *
 * <p>Recovery takes the union of these records, so a repeat does no harm. If damage destroys one,
 * its messages are delivered again. A bitmap would still grow with the gaps, and writing whole
 * records at intervals would delay acknowledgements. Checkpoints hold whole records, so many gaps
 * make them long.
 */
public final class SettledOffsets {
  private final SettledRanges all;

  /** Ranges settled since the last record; null if there are none. */
  private @Nullable SettledRanges since;

  private boolean wholeDue = true;

  /** Starts with everything below an offset settled. */
  SettledOffsets(long floor) {
    all = new SettledRanges(floor);
  }

  public long floor() {
    return all.floor();
  }

  /** Returns the offset after the last settled one. */
  public long end() {
    return all.end();
  }

  public boolean contains(long offset) {
    return all.contains(offset);
  }

  /** Returns the first unsettled offset at or after this one. */
  public long firstUnsettled(long offset) {
    return all.firstUnsettled(offset);
  }

  /** Whether everything from an offset (inclusive) to another (exclusive) is settled. */
  public boolean contains(long from, long to) {
    return all.contains(from, to);
  }

  /** How many offsets from one (inclusive) to another (exclusive) are not settled. */
  public long missing(long from, long to) {
    return all.missing(from, to);
  }

  /** Like {@link #missing}, but faster if most settled ranges lie between the two offsets. */
  public long missingOfTail(long from, long to) {
    return all.missingOfTail(from, to);
  }

  /** Returns the last unsettled offset at or before this one; negative if there is none. */
  public long lastUnsettled(long offset) {
    return all.lastUnsettled(offset);
  }

  /**
   * Returns the first settled offset after an unsettled one; {@code Long.MAX_VALUE} if there is
   * none.
   */
  public long nextSettled(long offset) {
    return all.nextSettled(offset);
  }

  /** How many ranges there are above the floor. */
  public int rangeCount() {
    return all.size();
  }

  /** Returns the start and the end of each range above the floor. */
  List<Long> ranges() {
    return all.toList();
  }

  /** Settles from an offset (inclusive) to another (exclusive). */
  public void add(long from, long to) {
    all.add(from, to);
    if (wholeDue || to <= all.floor()) {
      return;
    }
    if (since == null) {
      since = new SettledRanges(all.floor());
    }
    since.add(from, to);
    if (since.size() >= all.size()) {
      wholeIsDue();
    }
  }

  /** Copies the ranges that were settled before a seek, up to an offset (exclusive). */
  public void keep(SettledOffsets before, long end) {
    List<Long> ranges = before.all.toList(floor());
    for (int i = 0; i < ranges.size() && ranges.get(i) < end; i += 2) {
      add(ranges.get(i), Math.min(end, ranges.get(i + 1)));
    }
  }

  /** Applies a journal record; returns the offset after the last settled one. */
  long recover(LogRecord.Settle record) {
    all.add(record);
    return all.end();
  }

  /** Makes the next record contain all settled ranges, not only the new ones. */
  void wholeIsDue() {
    wholeDue = true;
    since = null;
  }

  /**
   * Returns the next journal record, and from then on treats its ranges as recorded. The offsets
   * from {@code end} on are left for a later record.
   */
  LogRecord.Settle next(int subscription, int topic, int partition, long end) {
    boolean whole = wholeDue;
    List<Long> ranges = List.of();
    if (whole) {
      wholeDue = all.size() == 0;
      ranges = all.toList();
    } else if (since != null) {
      since.add(0, all.floor());
      ranges = since.toList();
      since = null;
    }
    for (int i = ranges.size() - 2; i >= 0 && ranges.get(i + 1) > end; i -= 2) {
      add(Math.max(ranges.get(i), end), ranges.get(i + 1));
    }
    return new LogRecord.Settle(
        subscription, topic, partition, whole, Math.min(all.floor(), end), before(end, ranges));
  }

  /** Returns a record with all settled offsets before {@code end}, whether recorded or not. */
  LogRecord.Settle whole(int subscription, int topic, int partition, long end) {
    return new LogRecord.Settle(
        subscription, topic, partition, Math.min(all.floor(), end), before(end, all.toList()));
  }

  private static List<Long> before(long end, List<Long> ranges) {
    if (ranges.isEmpty() || ranges.getLast() <= end) {
      return ranges;
    }
    List<Long> cut = new ArrayList<>();
    for (int i = 0; i < ranges.size() && ranges.get(i) < end; i += 2) {
      cut.add(ranges.get(i));
      cut.add(Math.min(ranges.get(i + 1), end));
    }
    return cut;
  }
}
