package io.blipmq.core.topic;

import io.blipmq.core.port.SettledRanges;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Which messages of a partition somebody has read, so that those that nobody has are kept longer,
 * and counted when they leave. Of dead letters, which of them all groups are done with. Guarded by
 * the partition's lock.
 *
 * <p>Readers go from where they start to where they are, so there are as many ranges as there were
 * gaps between readers. Beyond {@value #MOST} the shortest is forgotten: what it had counts as
 * unread.
 */
final class ReadMarks {
  private static final int MOST = 64;

  private @Nullable SettledRanges read;

  /** What a follower has read. */
  void add(PartitionReader reader) {
    add(reader.start(), reader.readTo());
  }

  /** What lies from an offset (inclusive) to another (exclusive). */
  void add(long from, long to) {
    if (from < to) {
      SettledRanges all = read == null ? new SettledRanges(0) : read;
      all.add(from, to);
      read = all.size() > MOST ? withoutShortest(all) : all;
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

  /** Whether all from an offset (inclusive) to another (exclusive) has been read. */
  boolean contains(long from, long to) {
    return from >= to || (read != null && read.contains(from, to));
  }

  /**
   * How many offsets from one (inclusive) to another (exclusive) nobody has read, and none of these
   * followers will come to.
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

  /** What has been read from an offset on, as the log's {@code History} has it. */
  List<Long> toList(long from) {
    return read == null ? List.of() : read.toList(from);
  }
}
