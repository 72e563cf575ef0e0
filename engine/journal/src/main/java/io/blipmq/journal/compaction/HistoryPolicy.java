package io.blipmq.journal.compaction;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.segment.LogSegments;
import io.blipmq.journal.segment.SegmentIndexes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Chooses the history to evict in one round: first messages that were read, and the oldest first.
 * It spares the <i>quiet</i> topics, those with the least history, while they fit into a budget of
 * their own. Compaction then moves their messages out of the busy topics' segments.
 */
public final class HistoryPolicy {
  /** Fewer points do not tell a busy topic from one of very many quiet ones. */
  private static final int MIN_BUSY_POINTS = 3;

  private final List<SegmentUsage> segments;
  private final boolean sparesQuiet;
  private final Set<Integer> busy = new HashSet<>();
  private long quietExcessBytes;

  /** Spares up to {@code quietBytes} of history, which must be 0 if compaction cannot run. */
  public HistoryPolicy(List<SegmentUsage> segments, long quietBytes) {
    this.segments = segments;
    sparesQuiet = quietBytes > 0;
    Map<Integer, LongSummaryStatistics> topics = new HashMap<>();
    for (SegmentUsage segment : segments) {
      segment
          .history()
          .forEach(point ->
              topics
                  .computeIfAbsent(point.topic(), topic -> new LongSummaryStatistics())
                  .accept(segment.bytesOf(1)));
    }
    quietExcessBytes = sampledBytes(segments) - quietBytes;
    var largestFirst = new ArrayList<>(topics.entrySet());
    largestFirst.sort(Comparator.comparingLong(topic -> -topic.getValue().getSum()));
    for (var topic : largestFirst) {
      if (quietExcessBytes > 0 && topic.getValue().getCount() >= MIN_BUSY_POINTS) {
        busy.add(topic.getKey());
        quietExcessBytes -= topic.getValue().getSum();
      }
    }
  }

  /** Returns the size of the history's own messages. */
  public static long sampledBytes(List<SegmentUsage> segments) {
    return segments.stream().mapToLong(one -> one.bytesOf(1) * one.history().count()).sum();
  }

  /** Returns the space that history takes. */
  public long bytes() {
    return segments.stream().mapToLong(this::chargedBytes).sum();
  }

  /** A segment that only history keeps counts as a whole, unless compaction would shrink it. */
  private long chargedBytes(SegmentUsage segment) {
    long sampled = segment.bytesOf(segment.history().count());
    return switch (segment.need()) {
      case NONE -> 0;
      case REQUIRED -> sampled;
      case HISTORY, UNREAD_HISTORY ->
          sparesQuiet && segment.garbageBytes(CompactionPolicy.SPARSE) > 0
              ? sampled
              : segment.bytes();
    };
  }

  /**
   * Evicts history until {@code maxBytes} are left. A later round frees the space. Unless the log
   * is crowded, the segments that only history keeps have that limit to themselves.
   */
  public void evict(
      long maxBytes, boolean crowded, LogSegments log, SegmentIndexes indexes, LogNeeds needs)
      throws IOException {
    List<SegmentUsage> own = segments.stream().filter(HistoryPolicy::hasOnlyHistory).toList();
    long ownBytes = own.stream().mapToLong(this::chargedBytes).sum();
    if (crowded) {
      evictFrom(segments, bytes() - maxBytes, log, indexes, needs);
    } else if (ownBytes > maxBytes) {
      evictFrom(own, ownBytes - maxBytes, log, indexes, needs);
    } else {
      // An eviction removes a partition's earlier history too.
      List<SegmentUsage> older =
          segments.stream().takeWhile(one -> !hasOnlyHistory(one) || !isEvictable(one)).toList();
      evictFrom(older, bytes() - maxBytes, log, indexes, needs);
    }
  }

  private static boolean hasOnlyHistory(SegmentUsage segment) {
    return segment.need() == LogNeeds.Need.HISTORY
        || segment.need() == LogNeeds.Need.UNREAD_HISTORY;
  }

  private boolean isEvictable(SegmentUsage segment) {
    return evictsAll(segment) || segment.history().anyMatch(this::isBusy);
  }

  private void evictFrom(
      List<SegmentUsage> candidates,
      long bytes,
      LogSegments log,
      SegmentIndexes indexes,
      LogNeeds needs)
      throws IOException {
    long excess = bytes;
    if (excess <= 0) {
      return;
    }
    Map<Boolean, List<SegmentUsage>> byUnread =
        candidates.stream()
            .filter(one -> chargedBytes(one) > 0)
            .collect(Collectors.partitioningBy(this::losesUnread));
    for (boolean unread : List.of(false, true)) {
      for (SegmentUsage segment : byUnread.getOrDefault(unread, List.of())) {
        LogSegments.View view = log.view(segment.id());
        boolean all = evictsAll(segment);
        if (excess > 0 && view != null && isEvictable(segment)) {
          indexes.partitions(
              view,
              (topic, partition, first, last) -> {
                if (all || busy.contains(topic)) {
                  evictPartition(segment, needs, topic, partition, last);
                }
                return true;
              });
          long quiet = segment.bytesOf(segment.history().filter(point -> !isBusy(point)).count());
          excess -= chargedBytes(segment) - (all ? 0 : quiet);
          quietExcessBytes -= all ? quiet : 0;
        }
      }
    }
  }

  private boolean isBusy(SegmentSample.Point point) {
    return busy.contains(point.topic());
  }

  private boolean evictsAll(SegmentUsage segment) {
    return !sparesQuiet || quietExcessBytes > 0 || !segment.isSampled();
  }

  private boolean losesUnread(SegmentUsage segment) {
    List<SegmentSample.Point> unread = segment.points(LogNeeds.Need.UNREAD_HISTORY);
    return evictsAll(segment)
        ? segment.need() == LogNeeds.Need.UNREAD_HISTORY || !unread.isEmpty()
        : unread.stream().anyMatch(this::isBusy);
  }

  /** Evicts a partition's history in a segment, but stops short of a backlog that follows it. */
  private static void evictPartition(
      SegmentUsage segment, LogNeeds needs, int topic, int partition, long last) {
    if (needs.need(topic, partition, last, last) != LogNeeds.Need.REQUIRED) {
      needs.evict(topic, partition, last);
    } else {
      segment
          .history()
          .filter(point -> point.topic() == topic && point.partition() == partition)
          .mapToLong(SegmentSample.Point::offset)
          .max()
          .ifPresent(offset -> needs.evict(topic, partition, offset));
    }
  }
}
