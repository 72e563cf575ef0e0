package io.blipmq.core.delivery;

import io.blipmq.core.delivery.outcome.SettledOffsets;
import io.blipmq.core.port.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;

/**
 * The offsets of a cursor that are neither settled nor in flight. Below the backlog's position,
 * these are entries of {@link UnackedMessages} and positions of {@link DeferredMessages}. From
 * there on, they are all offsets except those that were settled or taken ahead. Ranges exclude
 * their end. Guarded by the subscription's lock.
 */
record WaitingOffsets(Cursor cursor) {
  /** Returns the waiting offsets in a range, as ascending from/to pairs. */
  List<Long> ranges(long from, long to) {
    List<Long> ranges = new ArrayList<>();
    long done = from;
    for (long offset : read(from, to)) {
      addPositions(done, offset, ranges);
      ranges.addAll(List.of(offset, offset + 1));
      done = offset;
    }
    addPositions(done, to, ranges);
    SettledOffsets settled = cursor.settled();
    long end = Math.min(to, cursor.partition().visible());
    long at = settled.firstUnsettled(Math.max(from, cursor.position()));
    while (at < end) {
      long stop = Math.min(end, settled.nextSettled(at));
      long held = cursor.outOfTurn().firstHeldAhead(at, stop);
      if (held > at) {
        ranges.addAll(List.of(at, held));
      }
      at = settled.firstUnsettled(held < stop ? held + 1 : stop);
    }
    return ranges;
  }

  /** Returns the highest waiting offset in a range, or -1. */
  long last(long from, long to) {
    SettledOffsets settled = cursor.settled();
    long lowest = Math.max(from, cursor.position());
    long at = settled.lastUnsettled(Math.min(to, cursor.partition().visible()) - 1);
    while (at >= lowest) {
      if (cursor.outOfTurn().firstHeldAhead(at, at + 1) > at) {
        return at;
      }
      at = settled.lastUnsettled(at - 1);
    }
    SortedSet<Long> read = read(from, to);
    DeferredMessages deferred = cursor.taken().deferred();
    long position = deferred == null ? -1 : deferred.positions().floor(to - 1);
    return Math.max(read.isEmpty() ? -1 : read.last(), position < from ? -1 : position);
  }

  /** Settles the waiting offsets in a range; returns how many. */
  long discard(long from, long to) {
    List<Long> ranges = ranges(from, to);
    long count = 0;
    for (int i = 0; i < ranges.size(); i += 2) {
      count +=
          new RangeSettlement(cursor).discard(ranges.get(i), ranges.get(i + 1), Outcome.DISCARDED);
    }
    return count;
  }

  private SortedSet<Long> read(long from, long to) {
    return cursor.taken().waitingOffsets(from, Math.min(to, cursor.position()));
  }

  private void addPositions(long from, long to, List<Long> ranges) {
    DeferredMessages deferred = cursor.taken().deferred();
    if (deferred != null) {
      OffsetSet positions = deferred.positions();
      for (long at = positions.ceiling(from); at < to; at = positions.ceiling(ranges.getLast())) {
        ranges.addAll(List.of(at, positions.endOfRun(at, to)));
      }
    }
  }
}
