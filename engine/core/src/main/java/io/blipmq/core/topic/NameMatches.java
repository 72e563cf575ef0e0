package io.blipmq.core.topic;

import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The offsets at which one reader's names may have a message, as the {@link NameIndex} has found
 * them. Any thread; its monitor is taken last.
 *
 * <p>It only rules offsets out, and the reader still tests each message. So any offset before
 * {@code known} may match, and when there are too many ranges, the last one grows over its gaps. A
 * message is noted before it becomes visible, so a reader that first reads {@link
 * Partition#visible} gets a complete answer for the offsets below it.
 */
public final class NameMatches {
  /** Stands for an offset when no message may match. */
  public static final long NONE = Long.MAX_VALUE;

  private static final int MAX_RANGES = 256;

  /** A range has its first offset, the offset after its last one, and its number of matches. */
  private static final int WIDTH = 3;

  private static final int END = 1;
  private static final int COUNT = 2;
  private static final long[] NO_RANGES = {};

  final PartitionReader reader;

  /** Guarded by the partition's lock. */
  final Set<String> filters = new HashSet<>(2);

  private final MemoryBudget budget;
  private long[] ranges = NO_RANGES;

  /** The indexes of the first range, and after the last one. */
  private int first;

  private int end;
  private long matches;
  private long known;
  private long lastMemoryOnly = -1;
  private boolean waiting;

  /** Offsets without a match. The end is exclusive. */
  public record Gap(long from, long to) {}

  NameMatches(PartitionReader reader, MemoryBudget budget) {
    this.reader = reader;
    this.budget = budget;
  }

  /** Notes a match; returns whether the reader has waited for it. */
  synchronized boolean add(long offset, boolean memoryOnly) {
    lastMemoryOnly = memoryOnly ? Math.max(lastMemoryOnly, offset) : lastMemoryOnly;
    // The offsets of a refused publication are used again.
    while (end > first && ranges[end - WIDTH] > offset) {
      end -= WIDTH;
      matches -= ranges[end + COUNT];
    }
    int last = end - WIDTH;
    if (last < first || (offset > ranges[last + END] && end - first < MAX_RANGES * WIDTH)) {
      last = append(offset);
    }
    if (ranges[last + END] != offset + 1) {
      ranges[last + END] = offset + 1;
      ranges[last + COUNT]++;
      matches++;
    }
    boolean waited = waiting;
    waiting = false;
    return waited;
  }

  private int append(long offset) {
    if (end == ranges.length) {
      resize(Math.clamp(2L * (end - first), 2 * WIDTH, 2 * MAX_RANGES * WIDTH));
    }
    ranges[end] = offset;
    ranges[end + END] = offset;
    ranges[end + COUNT] = 0;
    end += WIDTH;
    return end - WIDTH;
  }

  private void resize(int length) {
    long[] moved = length == ranges.length ? ranges : new long[length];
    System.arraycopy(ranges, first, moved, 0, end - first);
    budget.take((long) Long.BYTES * (length - ranges.length));
    ranges = moved;
    end -= first;
    first = 0;
  }

  /** Lets any offset before this one match. */
  synchronized void forgetBefore(long offset, boolean memoryOnly) {
    known = Math.max(known, offset);
    lastMemoryOnly = memoryOnly ? Math.max(lastMemoryOnly, offset - 1) : lastMemoryOnly;
  }

  /** Releases its memory; any offset may match from now on. */
  synchronized void close() {
    known = NONE;
    first = end;
    matches = 0;
    resize(0);
  }

  /** Returns the first offset from a reader's position on that may match, or {@link #NONE}. */
  public synchronized long next(long position) {
    while (first < end && ranges[first + END] <= position) {
      known = Math.max(known, ranges[first + END]);
      matches -= ranges[first + COUNT];
      first += WIDTH;
    }
    if (position < known) {
      return position;
    }
    return first == end ? NONE : Math.max(position, ranges[first]);
  }

  public synchronized boolean wasNotLookedUp(long offset) {
    return offset < known;
  }

  /** Has the next match wake the reader; returns false if there is one already. */
  synchronized boolean await(long position) {
    waiting = next(position) == NONE;
    return waiting;
  }

  /** Returns an upper bound for the matches from a position on. */
  public synchronized long count(long position) {
    return countNoted(position) + Math.max(0, Math.min(known, NONE / 2) - position);
  }

  /** Like {@link #count}, without the offsets that were never looked up. */
  public synchronized long countNoted(long position) {
    var _ = next(position);
    return first == end ? 0 : matches - ranges[first + COUNT] + countIn(first, position, NONE);
  }

  /** Returns an upper bound for the matches from one offset (inclusive) to another (exclusive). */
  public synchronized long count(long from, long to) {
    long count = Math.max(0, Math.min(known, to) - from);
    for (int at = first; at < end && ranges[at] < to; at += WIDTH) {
      count += countIn(at, from, to);
    }
    return Math.min(count, to - from);
  }

  private long countIn(int at, long from, long to) {
    long length = Math.min(to, ranges[at + END]) - Math.max(from, ranges[at]);
    return Math.clamp(length, 0, ranges[at + COUNT]);
  }

  /** Estimates the offset from which the latest so many matches follow; 0 if there are fewer. */
  public synchronized long startOfLast(long count) {
    long left = count;
    for (int at = end - WIDTH; at >= first; at -= WIDTH) {
      if (ranges[at + COUNT] >= left) {
        double length = (double) (ranges[at + END] - ranges[at]);
        return ranges[at + END] - (long) Math.ceil(length * left / ranges[at + COUNT]);
      }
      left -= ranges[at + COUNT];
    }
    return 0;
  }

  /** Returns whether a match from an offset on may be a message that the log lacks. */
  public synchronized boolean mayBeMemoryOnly(long from) {
    return lastMemoryOnly >= from;
  }

  /** Returns the gaps between two offsets, and joins the ranges there to make room for more. */
  public synchronized List<Gap> takeGaps(long position, long visible) {
    var _ = next(position);
    List<Gap> gaps = new ArrayList<>();
    long from = Math.max(position, known);
    for (int at = first; at < end && ranges[at] < visible; at += WIDTH) {
      if (from < ranges[at]) {
        gaps.add(new Gap(from, ranges[at]));
      }
      from = Math.max(from, ranges[at + END]);
      if (at > first) {
        ranges[at] = ranges[first];
        ranges[at + COUNT] += ranges[first + COUNT];
        first = at;
      }
    }
    if (from < visible) {
      gaps.add(new Gap(from, visible));
    }
    return gaps;
  }
}
