package io.blipmq.core.topic;

import io.blipmq.core.port.SettledRanges;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which messages of a partition have been read, so that unread ones are kept longer and are
 * counted when they are evicted. For dead letters, it tracks those that a group has settled.
 * Guarded by the partition's lock.
 *
 * <p>Each reader covers one range, so there are as many ranges as there were gaps between readers.
 * Beyond {@value #MAX_RANGES} ranges, the shortest is forgotten and counts as unread.
 */
final class ReadMarks {
  private static final int MAX_RANGES = 64;

  private static final long[] EMPTY = {};

  /**
   * Rising pairs of from (inclusive) and to (exclusive). No range touches another. Null while there
   * is at most one, which the next two fields hold.
   */
  private long @Nullable [] several;

  private long onlyFrom;
  private long onlyTo;

  private long[] ranges() {
    return several != null ? several : onlyFrom == onlyTo ? EMPTY : new long[] {onlyFrom, onlyTo};
  }

  /** Marks the range that a reader has read. */
  void add(PartitionReader reader) {
    add(reader.start(), reader.readTo());
  }

  /** Marks the offsets from one (inclusive) to another (exclusive). */
  void add(long from, long to) {
    if (from >= to) {
      return;
    }
    if (several == null && onlyFrom == onlyTo) {
      onlyFrom = from;
      onlyTo = to;
    } else if (several == null && from <= onlyTo && to >= onlyFrom) {
      onlyFrom = Math.min(onlyFrom, from);
      onlyTo = Math.max(onlyTo, to);
    } else {
      several = withoutShortest(with(ranges(), from, to));
    }
  }

  private static long[] with(long[] ranges, long from, long to) {
    int end = after(ranges, to);
    int first = end;
    while (first > 0 && ranges[first - 1] >= from) {
      first -= 2;
    }
    long start = first == end ? from : Math.min(from, ranges[first]);
    long stop = first == end ? to : Math.max(to, ranges[end - 1]);
    long[] changed = resized(ranges, first, end, 2);
    changed[first] = start;
    changed[first + 1] = stop;
    return changed;
  }

  /** Returns the place of the first range that begins after an offset. */
  private static int after(long[] ranges, long offset) {
    int at = ranges.length;
    while (at > 0 && ranges[at - 2] > offset) {
      at -= 2;
    }
    return at;
  }

  /** Replaces the values from one place (inclusive) to another (exclusive) with this many. */
  private static long[] resized(long[] ranges, int from, int to, int values) {
    if (to - from == values) {
      return ranges;
    }
    long[] changed = Arrays.copyOf(ranges, ranges.length - (to - from) + values);
    System.arraycopy(ranges, to, changed, from + values, ranges.length - to);
    return changed;
  }

  /** Forgets a range if there are too many. One that begins at 0 stays, and does not count. */
  private static long[] withoutShortest(long[] ranges) {
    int shortest = ranges[0] <= 0 ? 2 : 0;
    if (ranges.length - shortest <= 2 * MAX_RANGES) {
      return ranges;
    }
    for (int at = shortest + 2; at < ranges.length; at += 2) {
      shortest = length(ranges, at) < length(ranges, shortest) ? at : shortest;
    }
    return resized(ranges, shortest, shortest + 2, 0);
  }

  private static long length(long[] ranges, int at) {
    return ranges[at + 1] - ranges[at];
  }

  /** Returns the first offset from this one on that has not been read. */
  long firstUnread(long from) {
    long[] ranges = ranges();
    int at = after(ranges, from);
    return at == 0 ? from : Math.max(from, ranges[at - 1]);
  }

  /** Whether all offsets from one (inclusive) to another (exclusive) have been read. */
  boolean contains(long from, long to) {
    long[] ranges = ranges();
    int at = after(ranges, from);
    return from >= to || (at > 0 && ranges[at - 1] >= to);
  }

  /**
   * Counts the unread offsets from one (inclusive) to another (exclusive) that none of these
   * readers will reach.
   */
  long missing(long from, long to, List<PartitionReader> followers) {
    long[] ranges = ranges();
    SettledRanges all = new SettledRanges(from);
    for (int at = 0; at < ranges.length; at += 2) {
      all.add(ranges[at], ranges[at + 1]);
    }
    followers.forEach(reader -> all.add(reader.start(), Long.MAX_VALUE));
    return all.missing(from, to);
  }

  /** Returns the read ranges from an offset on, in the format of the log's {@code History}. */
  List<Long> toList(long from) {
    long[] ranges = ranges();
    List<Long> list = new ArrayList<>();
    for (int at = 0; at < ranges.length; at += 2) {
      if (ranges[at + 1] > from) {
        list.add(Math.max(from, ranges[at]));
        list.add(ranges[at + 1]);
      }
    }
    return list;
  }
}
