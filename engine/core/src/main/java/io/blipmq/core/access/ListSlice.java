package io.blipmq.core.access;

import io.blipmq.api.Message;
import io.blipmq.core.access.ListSides.Run;
import io.blipmq.core.topic.BrokerTopic;
import io.blipmq.core.topic.MessageScan;
import io.blipmq.core.topic.Partition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Values of a list from left to right, as they were at one moment. Holds only their offsets. */
public final class ListSlice {
  /** Receives the values of a scan, one at a time. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns false to end the scan. */
    boolean see(long offset, Message message);
  }

  /** Adjacent values. If descending, the highest offset is the leftmost. */
  private record Span(long from, long to, boolean descending) {
    long size() {
      return to - from;
    }

    boolean isCloseTo(Span other) {
      return descending == other.descending
          && Math.max(other.from - to, from - other.to) <= MAX_GAP;
    }

    /** Returns both spans with the gap between them. */
    Span through(Span other) {
      return new Span(Math.min(from, other.from), Math.max(to, other.to), descending);
    }
  }

  /**
   * A scan reads across a gap of up to this many offsets and bytes, instead of beginning a new
   * read.
   */
  private static final int MAX_GAP = 1_024;

  private static final int MAX_GAP_BYTES = 256 << 10;
  private static final int MAX_SPANS_PER_READ = 4_096;

  private final Partition partition;
  private final List<Span> spans;
  private final long size;

  private ListSlice(Partition partition, List<Span> spans) {
    this.partition = partition;
    this.spans = spans;
    this.size = spans.stream().mapToLong(Span::size).sum();
  }

  /** Returns the values that a new list on this topic would have. */
  public static ListSlice of(BrokerTopic topic) {
    Partition partition = topic.partitions().getFirst();
    long end = partition.visible();
    return new ListSlice(
        partition, List.of(new Span(Math.min(end, partition.firstKept()), end, false)));
  }

  /**
   * Orders waiting offsets: the left pushes, newest first; then the right pushes, oldest first.
   *
   * @param ranges ascending from/to pairs
   * @param runs the pushes at one end of the list; all other offsets count as pushed at the other
   *     end
   */
  static ListSlice of(Partition partition, List<Long> ranges, List<Run> runs, boolean runsAreLeft) {
    List<Span> inside = new ArrayList<>();
    List<Span> outside = new ArrayList<>();
    int next = 0;
    for (int i = 0; i < ranges.size(); i += 2) {
      long end = ranges.get(i + 1);
      for (long at = ranges.get(i); at < end; ) {
        while (next < runs.size() && runs.get(next).to() <= at) {
          next++;
        }
        Run run = next < runs.size() ? runs.get(next) : new Run(end, end);
        boolean within = run.from() <= at;
        long to = Math.min(end, within ? run.to() : run.from());
        (within ? inside : outside).add(new Span(at, to, within == runsAreLeft));
        at = to;
      }
    }
    List<Span> spans = new ArrayList<>((runsAreLeft ? inside : outside).reversed());
    spans.addAll(runsAreLeft ? outside : inside);
    return new ListSlice(partition, spans);
  }

  public long size() {
    return size;
  }

  /** Returns the values from one index (inclusive) to another (exclusive). */
  public ListSlice slice(long from, long to) {
    List<Span> part = new ArrayList<>();
    long index = 0;
    for (Span span : spans) {
      long first = Math.max(0, from - index);
      long end = Math.min(span.size(), to - index);
      if (first < end) {
        part.add(
            span.descending
                ? new Span(span.to - end, span.to - first, true)
                : new Span(span.from + first, span.from + end, false));
      }
      index += span.size();
    }
    return new ListSlice(partition, part);
  }

  /** Returns whether a scan would not need the journal. */
  public boolean isInMemory() {
    return spans.stream()
        .allMatch(span ->
            partition.placeInMemory(span.from).isPresent()
                && MessageScan.runInMemory(
                    partition, span.from, span.to, (offset, message) -> true));
  }

  /** Visits the values that have not expired. Blocks on the journal unless they are in memory. */
  public void scan(boolean fromLeft, Visitor visitor) {
    Scan scan = new Scan(fromLeft, visitor);
    while (!scan.stopped && scan.index < spans.size()) {
      scan.read();
    }
  }

  /** One pass over the spans, which reads close neighbors from the journal together. */
  private final class Scan {
    private final boolean fromLeft;
    private final List<Span> ordered;
    private final Visitor visitor;

    /** The span that is being read, or that follows the gap that is being read. */
    private int index;

    private long gapBytes;
    private boolean stopped;

    Scan(boolean fromLeft, Visitor visitor) {
      this.fromLeft = fromLeft;
      this.ordered = fromLeft ? spans : spans.reversed();
      this.visitor = visitor;
    }

    void read() {
      Span all = ordered.get(index);
      int limit =
          partition.placeInMemory(all.from).isPresent()
              ? 0
              : Math.min(ordered.size(), index + MAX_SPANS_PER_READ);
      int end = index + 1;
      for (; end < limit && all.isCloseTo(ordered.get(end)); end++) {
        all = all.through(ordered.get(end));
      }
      gapBytes = 0;
      if (all.descending == fromLeft) {
        scanBackwards(all, this::see);
      } else {
        var ignored = MessageScan.run(partition, all.from, all.to, this::see);
      }
      if (gapBytes <= MAX_GAP_BYTES) {
        index = end;
      }
    }

    private boolean see(long offset, Message message) {
      Span span = ordered.get(index);
      while (span.descending == fromLeft ? offset < span.from : offset >= span.to) {
        span = ordered.get(++index);
        gapBytes = 0;
      }
      if (offset < span.from || offset >= span.to) {
        gapBytes += message.size();
        return gapBytes <= MAX_GAP_BYTES;
      }
      stopped = !partition.topic().isExpired(message) && !visitor.see(offset, message);
      return !stopped;
    }
  }

  private void scanBackwards(Span span, MessageScan.Visitor visitor) {
    long count = ListPage.FIRST_COUNT;
    for (long to = span.to; to > span.from; ) {
      ListPage page = ListPage.read(partition, Math.max(span.from, to - count), to);
      for (Map.Entry<Long, Message> value : page.messages.descendingMap().entrySet()) {
        if (!visitor.see(value.getKey(), value.getValue())) {
          return;
        }
      }
      count = page.nextCount();
      to = page.from;
    }
  }

  /** Settles those of the values that are neither settled nor in flight; returns how many. */
  public long discard(GroupAccess group) {
    return spans.stream().mapToLong(span -> group.discardWaiting(span.from, span.to)).sum();
  }
}
