package io.blipmq.journal.compaction;

import io.blipmq.core.port.LogNeeds;
import io.blipmq.journal.compaction.CompactionPolicy.Level;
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
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Chooses the history to evict in one round: first messages that were read, and the oldest first.
 * Read history is limited to a share of the space. Unread history goes only when the log is
 * crowded. It spares the <i>quiet</i> topics, those with the least history, while they fit into a
 * budget of their own. Compaction then moves their messages out of the busy topics' segments.
 *
 * <p>History that shares a segment with required messages is evicted only if that segment is then
 * compacted. Otherwise the eviction would free nothing.
 */
public final class HistoryPolicy {
  /** Fewer points do not tell a busy topic from one of very many quiet ones. */
  private static final int MIN_BUSY_POINTS = 3;

  /** Segments of history within the share give way to free this many times their size. */
  private static final int MIN_GAIN = 8;

  private final List<SegmentUsage> segments;
  private final boolean sparesQuiet;
  private final boolean compacts;
  private final Set<Integer> busy = new HashSet<>();
  private final Set<Long> evicted = new HashSet<>();
  private long quietExcessBytes;

  /** Where the history is, and who evicts it. */
  public record Target(LogSegments log, SegmentIndexes indexes, LogNeeds needs) {}

  /**
   * Spares up to {@code quietBytes} of history, which must be 0 if compaction cannot keep up.
   *
   * @param compacts whether a compaction could run now
   */
  public HistoryPolicy(List<SegmentUsage> segments, long quietBytes, boolean compacts) {
    this.segments = segments;
    this.compacts = compacts;
    sparesQuiet = quietBytes > 0;
    List<SegmentUsage> yielding = yielding(CompactionPolicy.NEARLY_FULL.liveShare());
    Map<Integer, LongSummaryStatistics> topics = new HashMap<>();
    for (SegmentUsage segment : yielding) {
      segment
          .history()
          .forEach(point ->
              topics
                  .computeIfAbsent(point.topic(), topic -> new LongSummaryStatistics())
                  .accept(segment.bytesOf(1)));
    }
    quietExcessBytes = sampledBytes(yielding) - quietBytes;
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
    return chargedBytes(segments);
  }

  /** Returns the bytes that a full log can free by eviction, deletion and compaction. */
  public long freeableBytes() {
    return segments.stream().mapToLong(this::freeableBytes).sum();
  }

  private long freeableBytes(SegmentUsage segment) {
    if (segment.need() != LogNeeds.Need.REQUIRED) {
      return segment.bytes();
    }
    long required = segment.liveBytes() - segment.bytesOf(segment.history().count());
    return compacts && required <= segment.bytes() * CompactionPolicy.NEARLY_FULL.liveShare()
        ? segment.bytes() - required
        : 0;
  }

  private long chargedBytes(List<SegmentUsage> some) {
    return some.stream().mapToLong(this::chargedBytes).sum();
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

  /** Returns the segments that would be deleted or compacted if they had no history. */
  private List<SegmentUsage> yielding(double liveShare) {
    return segments.stream()
        .filter(
            one -> !evicted.contains(one.id()) && shrinks(one, one.history().count(), liveShare))
        .toList();
  }

  private boolean shrinks(SegmentUsage segment, long evictedPoints, double liveShare) {
    return hasOnlyHistory(segment)
        || (compacts
            && evictedPoints > 0
            && segment.liveBytes() - segment.bytesOf(evictedPoints) <= segment.bytes() * liveShare);
  }

  private static boolean hasOnlyHistory(SegmentUsage segment) {
    return segment.need() == LogNeeds.Need.HISTORY
        || segment.need() == LogNeeds.Need.UNREAD_HISTORY;
  }

  /**
   * Evicts the history whose space is wanted. A later round frees that space.
   *
   * @param shareBytes the limit for read history; unread history stays while the log has room,
   *     unless this is 0
   * @param sparedBytes the history that stays however full the log is
   */
  public void evict(long shareBytes, long sparedBytes, CompactionPolicy policy, Target target)
      throws IOException {
    long maxBytes = Math.max(shareBytes, sparedBytes);
    List<SegmentUsage> own = segments.stream().filter(HistoryPolicy::hasOnlyHistory).toList();
    boolean keepsNone = shareBytes == 0;
    List<SegmentUsage> limited =
        own.stream().filter(one -> keepsNone || isMostlyRead(one)).toList();
    long limitedBytes = chargedBytes(limited) - (keepsNone ? 0 : unreadBytes(limited));
    long freed = evictFrom(limited, limitedBytes - maxBytes, 1, keepsNone, target);
    for (Level level : List.of(CompactionPolicy.CROWDED, CompactionPolicy.NEARLY_FULL)) {
      List<SegmentUsage> yielding = yielding(level.liveShare());
      long garbage = CompactionPolicy.garbageBytes(segments, compacts ? level.liveShare() : 0);
      long wanted = policy.bytesAbove(level) - garbage - freed;
      long excess = Math.min(wanted, chargedBytes(yielding) - sparedBytes);
      freed += evictFrom(yielding, excess, level.liveShare(), true, target);
    }
    if (freed == 0) {
      evictRead(maxBytes, policy, target);
    }
  }

  /** Evicting the read part of any other segment would free too little to compact it. */
  private static boolean isMostlyRead(SegmentUsage segment) {
    return segment.need() == LogNeeds.Need.HISTORY
        || (!segment.points(LogNeeds.Need.HISTORY).isEmpty()
            && unreadBytes(List.of(segment)) <= segment.bytes() * CompactionPolicy.SPARSE);
  }

  private static long unreadBytes(List<SegmentUsage> some) {
    return some.stream()
        .mapToLong(one -> one.bytesOf(one.points(LogNeeds.Need.UNREAD_HISTORY).size()))
        .sum();
  }

  /** Evicts read history from among required messages, once that is worth a compaction. */
  private void evictRead(long maxBytes, CompactionPolicy policy, Target target) throws IOException {
    List<SegmentUsage> sparse =
        yielding(CompactionPolicy.SPARSE).stream()
            .filter(one -> !hasOnlyHistory(one) || isMostlyRead(one))
            .toList();
    long beyondShare = chargedBytes(sparse) - maxBytes;
    // An eviction removes a partition's earlier history too, so it stops at the segments that have
    // the share to themselves. But a checkpoint often leaves a small one, which must not keep many
    // times its size in a filling journal.
    Predicate<SegmentUsage> stops = one -> hasOnlyHistory(one) && isEvictable(one);
    long stoppingBytes = chargedBytes(sparse.stream().filter(stops).toList());
    boolean passes = policy.isOverHalfFull() && stoppingBytes * MIN_GAIN < beyondShare;
    List<SegmentUsage> older =
        sparse.stream()
            .takeWhile(one -> passes || !stops.test(one))
            .filter(one -> !hasOnlyHistory(one))
            .toList();
    long readBytes = older.stream().mapToLong(one -> one.bytesOf(chosen(one, false).count())).sum();
    long excess = Math.min(readBytes, beyondShare);
    if (policy.wants(policy.garbageBytes(CompactionPolicy.needed(segments)) + excess)) {
      evictFrom(older, excess, CompactionPolicy.SPARSE, false, target);
    }
  }

  private boolean isEvictable(SegmentUsage segment) {
    return evictsAll(segment) || segment.history().anyMatch(this::isBusy);
  }

  /** Returns the points that an eviction from a segment would remove. */
  private Stream<SegmentSample.Point> chosen(SegmentUsage segment, boolean unreadToo) {
    boolean all = evictsAll(segment);
    return (unreadToo ? segment.history() : segment.points(LogNeeds.Need.HISTORY).stream())
        .filter(point -> all || isBusy(point));
  }

  /** Evicts about that many bytes, if the candidates have them; returns how many it has evicted. */
  private long evictFrom(
      List<SegmentUsage> candidates, long bytes, double liveShare, boolean unreadToo, Target target)
      throws IOException {
    if (bytes <= 0) {
      return 0;
    }
    Map<Boolean, List<SegmentUsage>> byUnread =
        candidates.stream()
            .filter(one -> chargedBytes(one) > 0)
            .collect(Collectors.partitioningBy(one -> unreadToo && losesUnread(one)));
    long freed = 0;
    for (boolean unread : List.of(false, true)) {
      for (SegmentUsage segment : byUnread.getOrDefault(unread, List.of())) {
        if (freed < bytes
            && isEvictable(segment)
            && shrinks(segment, chosen(segment, unreadToo).count(), liveShare)) {
          freed += evictSegment(segment, unreadToo, target);
        }
      }
    }
    return freed;
  }

  private long evictSegment(SegmentUsage segment, boolean unreadToo, Target target)
      throws IOException {
    LogSegments.View view = target.log().view(segment.id());
    if (view == null) {
      return 0;
    }
    boolean all = evictsAll(segment);
    target
        .indexes()
        .partitions(
            view,
            (topic, partition, first, last) -> {
              if (all || busy.contains(topic)) {
                evictPartition(segment, target.needs(), topic, partition, last, unreadToo);
              }
              return true;
            });
    evicted.add(segment.id());
    long left = segment.history().count() - chosen(segment, unreadToo).count();
    quietExcessBytes -=
        segment.bytesOf(chosen(segment, unreadToo).filter(point -> !isBusy(point)).count());
    return chargedBytes(segment) - segment.bytesOf(left);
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

  /**
   * Evicts a partition's history in a segment, but stops short of later messages that must stay.
   */
  private void evictPartition(
      SegmentUsage segment,
      LogNeeds needs,
      int topic,
      int partition,
      long last,
      boolean unreadToo) {
    LogNeeds.Need need = needs.need(topic, partition, last, last);
    if (need != LogNeeds.Need.REQUIRED && (unreadToo || need != LogNeeds.Need.UNREAD_HISTORY)) {
      needs.evict(topic, partition, last);
    } else {
      chosen(segment, unreadToo)
          .filter(point -> point.topic() == topic && point.partition() == partition)
          .mapToLong(SegmentSample.Point::offset)
          .max()
          .ifPresent(offset -> needs.evict(topic, partition, offset));
    }
  }
}
