package io.blipmq.journal.compaction;

import io.blipmq.core.port.LogNeeds;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the segments to compact. Copying wears the disk, and many messages are settled soon
 * anyway, so it waits until much can be freed, and accepts less as the journal fills.
 *
 * @param segmentBytes the size of a full segment
 * @param usedBytes the journal's size
 * @param capacityBytes the size that its limit and its disk allow
 */
public record CompactionPolicy(long segmentBytes, long usedBytes, long capacityBytes) {
  /** The largest needed share of a segment that is worth copying while there is much space. */
  static final double SPARSE = 0.25;

  static final Level CROWDED = new Level(0.75, 0.5);
  static final Level NEARLY_FULL = new Level(0.9, 0.75);

  private static final int TOLERATED_SEGMENTS = 16;

  /** This many adjacent files are merged, if each is smaller than that fraction of a segment. */
  private static final int MERGED_FILES = 8;

  /**
   * A journal that uses more than one share of its space compacts the segments of which it needs at
   * most the other.
   */
  record Level(double usedShare, double liveShare) {}

  /** Returns how much garbage may stay in a journal that is less than half full. */
  public long toleratedBytes() {
    return Math.min(capacityBytes / 8, TOLERATED_SEGMENTS * segmentBytes);
  }

  private double maxLiveShare() {
    if (bytesAbove(NEARLY_FULL) > 0) {
      return NEARLY_FULL.liveShare();
    }
    return bytesAbove(CROWDED) > 0 ? CROWDED.liveShare() : SPARSE;
  }

  long bytesAbove(Level level) {
    return usedBytes - (long) (capacityBytes * level.usedShare());
  }

  /** Returns whether that much garbage among needed messages is worth a compaction. */
  boolean wants(long garbageBytes) {
    return isOverHalfFull() || garbageBytes > toleratedBytes();
  }

  boolean isOverHalfFull() {
    return usedBytes > capacityBytes / 2;
  }

  /** Returns the bytes that deletion and compaction would free in these segments now. */
  public long garbageBytes(List<SegmentUsage> segments) {
    return garbageBytes(segments, maxLiveShare());
  }

  static long garbageBytes(List<SegmentUsage> segments, double liveShare) {
    return segments.stream().mapToLong(one -> one.garbageBytes(liveShare)).sum();
  }

  /** Returns the bytes that they would free in a full journal. */
  public static long maxGarbageBytes(List<SegmentUsage> segments) {
    return garbageBytes(segments, NEARLY_FULL.liveShare());
  }

  /** Returns the segment with the smallest copy, of those that a full journal would compact. */
  public static Optional<SegmentUsage> cheapest(List<SegmentUsage> segments) {
    return segments.stream()
        .filter(one -> one.isSampled() && one.garbageBytes(NEARLY_FULL.liveShare()) > 0)
        .min(Comparator.comparingLong(SegmentUsage::liveBytes));
  }

  /**
   * Returns the adjacent segments to compact next; empty if none are worth it.
   *
   * @param segments all segments before the second-last checkpoint, in order
   * @param roomBytes the disk space that the copy may take
   */
  public List<SegmentUsage> choose(List<SegmentUsage> segments, long roomBytes) {
    if (wants(garbageBytes(needed(segments)))) {
      Optional<List<SegmentUsage>> best =
          runs(segments, one -> one.garbageBytes(maxLiveShare()) > 0, roomBytes).stream()
              .max(Comparator.comparingLong(this::garbageBytes));
      if (best.isPresent()) {
        return best.get();
      }
    }
    return runs(segments, one -> one.bytes() < segmentBytes / MERGED_FILES, roomBytes).stream()
        .filter(run -> run.size() >= MERGED_FILES)
        .findFirst()
        .orElse(List.of());
  }

  static List<SegmentUsage> needed(List<SegmentUsage> segments) {
    return segments.stream().filter(one -> one.need() != LogNeeds.Need.NONE).toList();
  }

  /** Groups the eligible segments into runs whose needed messages fit into one segment. */
  private List<List<SegmentUsage>> runs(
      List<SegmentUsage> segments, Predicate<SegmentUsage> eligible, long roomBytes) {
    List<List<SegmentUsage>> runs = new ArrayList<>();
    long leftBytes = -1;
    for (SegmentUsage segment : segments) {
      long bytes = segment.copyBytes();
      if (!segment.isSampled() || !eligible.test(segment) || bytes > roomBytes) {
        leftBytes = -1;
        continue;
      }
      if (bytes > leftBytes) {
        runs.add(new ArrayList<>());
        leftBytes = Math.min(segmentBytes, roomBytes);
      }
      runs.getLast().add(segment);
      leftBytes -= bytes;
    }
    return runs;
  }
}
