package io.blipmq.core.topic;

import io.blipmq.core.port.SettledRanges;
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

  private @Nullable SettledRanges read;

  /** Marks the range that a reader has read. */
  void add(PartitionReader reader) {
    add(reader.start(), reader.readTo());
  }

  /** Marks the offsets from one (inclusive) to another (exclusive). */
  void add(long from, long to) {
    if (from < to) {
      SettledRanges all = read == null ? new SettledRanges(0) : read;
      all.add(from, to);
      read = all.size() > MAX_RANGES ? withoutShortest(all) : all;
    }
  }

  private static SettledRanges withoutShortest(SettledRanges all) {
    List<Long> ranges = all.toList();
    int shortest = 0;
    for (int i = 2; i < ranges.size(); i += 2) {
      if (length(ranges, i) < length(ranges, shortest)) {
        shortest = i;
      }
    }
    SettledRanges left = new SettledRanges(all.floor());
    for (int i = 0; i < ranges.size(); i += 2) {
      if (i != shortest) {
        left.add(ranges.get(i), ranges.get(i + 1));
      }
    }
    return left;
  }

  private static long length(List<Long> ranges, int at) {
    return ranges.get(at + 1) - ranges.get(at);
  }

  /** Whether all offsets from one (inclusive) to another (exclusive) have been read. */
  boolean contains(long from, long to) {
    return from >= to || (read != null && read.contains(from, to));
  }

  /**
   * Counts the unread offsets from one (inclusive) to another (exclusive) that none of these
   * readers will reach.
   */
  long missing(long from, long to, List<PartitionReader> followers) {
    SettledRanges all = new SettledRanges(from);
    List<Long> ranges = toList(from);
    for (int i = 0; i < ranges.size(); i += 2) {
      all.add(ranges.get(i), ranges.get(i + 1));
    }
    followers.forEach(reader -> all.add(reader.start(), Long.MAX_VALUE));
    return all.missing(from, to);
  }

  /** Returns the read ranges from an offset on, in the format of the log's {@code History}. */
  List<Long> toList(long from) {
    return read == null ? List.of() : read.toList(from);
  }
}
