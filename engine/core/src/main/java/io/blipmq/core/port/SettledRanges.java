package io.blipmq.core.port;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The offsets of a partition that a subscription has settled: everything below a floor, and ranges
 * beyond it. Settling in order costs nothing but a comparison; the number of ranges is bounded by
 * the number of offsets that are not settled. One thread, or whoever holds the subscription's lock.
 */
public final class SettledRanges {
  private long floor;

  /**
   * Maps the start of each range (inclusive) to its end (exclusive). No range touches another or
   * the floor.
   */
  private final TreeMap<Long, Long> ranges = new TreeMap<>();

  /** The total number of offsets in the ranges. */
  private long covered;

  /** Starts with everything below an offset settled. */
  public SettledRanges(long floor) {
    this.floor = floor;
  }

  /** Returns the offset below which everything is settled. */
  public long floor() {
    return floor;
  }

  /** How many ranges there are beyond the floor. */
  public int size() {
    return ranges.size();
  }

  /** Returns the offset after the last settled one. */
  public long end() {
    return ranges.isEmpty() ? floor : ranges.lastEntry().getValue();
  }

  /** Returns the end of the first range above the floor, or the floor if there is none. */
  public long firstEnd() {
    return ranges.isEmpty() ? floor : ranges.firstEntry().getValue();
  }

  /** Marks the first range above the floor as unsettled. */
  public void forgetFirst() {
    Map.Entry<Long, Long> first = ranges.pollFirstEntry();
    covered -= first == null ? 0 : first.getValue() - first.getKey();
  }

  /** Returns the last unsettled offset at or before this one; negative if there is none. */
  public long lastUnsettled(long offset) {
    Map.Entry<Long, Long> range = ranges.floorEntry(offset);
    long last = range != null && offset < range.getValue() ? range.getKey() - 1 : offset;
    return last < floor ? -1 : last;
  }

  /**
   * Returns the first settled offset after an unsettled one; {@code Long.MAX_VALUE} if there is
   * none.
   */
  public long nextSettled(long offset) {
    Long next = ranges.higherKey(offset);
    return next == null ? Long.MAX_VALUE : next;
  }

  /** Like {@link #missing}, but faster if most settled ranges lie between the two offsets. */
  public long missingOfTail(long from, long to) {
    long end = Math.max(to, end());
    return end - floor - covered - missing(floor, from) - missing(to, end);
  }

  /** Whether an offset is settled. */
  public boolean contains(long offset) {
    if (offset < floor) {
      return true;
    }
    if (ranges.isEmpty()) {
      return false;
    }
    Map.Entry<Long, Long> range = ranges.floorEntry(offset);
    return range != null && offset < range.getValue();
  }

  /** Returns the first unsettled offset at or after this one. */
  public long firstUnsettled(long offset) {
    long from = Math.max(offset, floor);
    Map.Entry<Long, Long> range = ranges.floorEntry(from);
    return range == null ? from : Math.max(from, range.getValue());
  }

  /** Whether everything from an offset (inclusive) to another (exclusive) is settled. */
  public boolean contains(long from, long to) {
    long start = Math.max(from, floor);
    if (start >= to) {
      return true;
    }
    Map.Entry<Long, Long> range = ranges.floorEntry(start);
    return range != null && range.getValue() >= to;
  }

  /** How many offsets from one (inclusive) to another (exclusive) are not settled. */
  public long missing(long from, long to) {
    long start = Math.max(from, floor);
    if (start >= to) {
      return 0;
    }
    Map.Entry<Long, Long> before = ranges.floorEntry(start);
    long left = to - start;
    if (before != null) {
      left -= Math.max(0, Math.min(to, before.getValue()) - start);
    }
    for (Map.Entry<Long, Long> range : ranges.subMap(start, false, to, false).entrySet()) {
      left -= Math.min(to, range.getValue()) - range.getKey();
    }
    return left;
  }

  /** Settles from an offset (inclusive) to another (exclusive). */
  public void add(long from, long to) {
    if (to <= floor || from >= to) {
      return;
    }
    if (from <= floor) {
      floor = to;
    } else {
      insert(from, to);
    }
    Map.Entry<Long, Long> first = ranges.firstEntry();
    while (first != null && first.getKey() <= floor) {
      floor = Math.max(floor, first.getValue());
      forgetFirst();
      first = ranges.firstEntry();
    }
  }

  private void insert(long from, long to) {
    long start = from;
    long end = to;
    Map.Entry<Long, Long> before = ranges.floorEntry(from);
    if (before != null && before.getValue() >= from) {
      start = before.getKey();
      end = Math.max(end, before.getValue());
    }
    Map.Entry<Long, Long> after = ranges.ceilingEntry(start);
    while (after != null && after.getKey() <= end) {
      end = Math.max(end, after.getValue());
      covered -= after.getValue() - after.getKey();
      ranges.remove(after.getKey());
      after = ranges.ceilingEntry(start);
    }
    ranges.put(start, end);
    covered += end - start;
  }

  /** Applies a journal record. */
  public void add(LogRecord.Settle record) {
    // A lower floor means that the group was moved back, and the record of that seek was damaged.
    // The messages that the seek should redeliver must not count as settled.
    if (record.whole() || record.floor() < floor) {
      floor = record.floor();
      ranges.clear();
      covered = 0;
    }
    add(0, record.floor());
    List<Long> more = record.ranges();
    for (int i = 0; i < more.size(); i += 2) {
      add(more.get(i), more.get(i + 1));
    }
  }

  /** Returns the settled ranges from an offset on, as pairs of from and to. */
  public List<Long> toList(long offset) {
    List<Long> list = new ArrayList<>();
    if (floor > offset) {
      list.add(offset);
      list.add(floor);
    }
    ranges.forEach((from, to) -> {
      if (to > offset) {
        list.add(Math.max(from, offset));
        list.add(to);
      }
    });
    return list;
  }

  /** Returns the ranges above the floor as pairs of from and to, as the journal stores them. */
  public List<Long> toList() {
    if (ranges.isEmpty()) {
      return List.of();
    }
    List<Long> list = new ArrayList<>(2 * ranges.size());
    ranges.forEach((from, to) -> {
      list.add(from);
      list.add(to);
    });
    return List.copyOf(list);
  }
}
