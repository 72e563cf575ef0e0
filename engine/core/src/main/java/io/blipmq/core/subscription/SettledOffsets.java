package io.blipmq.core.subscription;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SettledRanges;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a cursor has settled, and what of that its next record has to say: all of it where that is
 * little, at first, after a move, and after a record that the journal has refused; else what has
 * come since the last one. So a record's size does not grow with the number of messages that wait
 * between settled ones. Guarded by the subscription's lock.
 *
 * <p>Recovery takes the union of these records, so a repeat does no harm. If damage destroys one,
 * its messages are delivered again. A bitmap would still grow with the gaps, and writing whole
 * records at intervals would delay acknowledgements. Checkpoints hold whole records, so many gaps
 * make them long.
 */
final class SettledOffsets {
  private final SettledRanges all;

  /** Ranges settled since the last record; null if there are none. */
  private @Nullable SettledRanges since;

  private boolean wholeDue = true;

  /** Everything below an offset. */
  SettledOffsets(long floor) {
    all = new SettledRanges(floor);
  }

  long floor() {
    return all.floor();
  }

  boolean contains(long offset) {
    return all.contains(offset);
  }

  /** The first offset from one on that is not settled. */
  long firstUnsettled(long offset) {
    return all.firstUnsettled(offset);
  }

  /** Whether everything from an offset (inclusive) to another (exclusive) is settled. */
  boolean contains(long from, long to) {
    return all.contains(from, to);
  }

  /** How many offsets from one (inclusive) to another (exclusive) are not settled. */
  long missing(long from, long to) {
    return all.missing(from, to);
  }

  /** Like {@link #missing}, but quick if few settled ranges lie outside. */
  long missingOfTail(long from, long to) {
    return all.missingOfTail(from, to);
  }

  /** The last offset up to one that is not settled; negative if there is none. */
  long lastUnsettled(long offset) {
    return all.lastUnsettled(offset);
  }

  /** The first settled offset behind one that is not; {@code Long.MAX_VALUE} if there is none. */
  long nextSettled(long offset) {
    return all.nextSettled(offset);
  }

  /** How many ranges there are above the floor. */
  int rangeCount() {
    return all.size();
  }

  /** Settles from an offset (inclusive) to another (exclusive). */
  void add(long from, long to) {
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

  /** Takes over what was settled before a move, up to an offset (exclusive). */
  void keep(SettledOffsets before, long end) {
    List<Long> ranges = before.all.toList(floor());
    for (int i = 0; i < ranges.size() && ranges.get(i) < end; i += 2) {
      add(ranges.get(i), Math.min(end, ranges.get(i + 1)));
    }
  }

  /** Takes over what the journal says; the offset behind the last that is settled. */
  long recover(LogRecord.Settle record) {
    all.add(record);
    return all.end();
  }

  /** The next record says all. */
  void wholeIsDue() {
    wholeDue = true;
    since = null;
  }

  /** What the journal has to be told next; from then on it counts as told. */
  LogRecord.Settle next(int subscription, int topic, int partition) {
    if (wholeDue) {
      wholeDue = all.size() == 0;
      return whole(subscription, topic, partition);
    }
    List<Long> more = List.of();
    if (since != null) {
      since.add(0, all.floor());
      more = since.toList();
      since = null;
    }
    return new LogRecord.Settle(subscription, topic, partition, false, all.floor(), more);
  }

  /** All of it, whatever the journal has been told. */
  LogRecord.Settle whole(int subscription, int topic, int partition) {
    return new LogRecord.Settle(subscription, topic, partition, all.floor(), all.toList());
  }
}
