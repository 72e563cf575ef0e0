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
  /**
   * The largest needed share of a segment that is worth copying, with much and with little space.
   */
  static final double SPARSE = 0.25;

  private static final double SPARSE_WHEN_FULL = 0.75;

  private static final int TOLERATED_SEGMENTS = 16;

  /** This many adjacent files are merged, if each is smaller than that fraction of a segment. */
  private static final int MERGED_FILES = 8;

  /** Returns how much garbage may stay in a journal that is less than half full. */
  public long toleratedBytes() {
    return Math.min(capacityBytes / 8, TOLERATED_SEGMENTS * segmentBytes);
  }

  private double maxLiveShare() {
    double full = (double) usedBytes / capacityBytes;
    if (full > 0.9) {
      return SPARSE_WHEN_FULL;
    }
    return full > 0.75 ? 0.5 : SPARSE;
  }

  /** Returns the bytes that deletion and compaction would free in these segments now. */
  public long garbageBytes(List<SegmentUsage> segments) {
    return segments.stream().mapToLong(one -> one.garbageBytes(maxLiveShare())).sum();
  }

  /** Returns the bytes that they would free in a full journal. */
  public static long maxGarbageBytes(List<SegmentUsage> segments) {
    return segments.stream().mapToLong(one -> one.garbageBytes(SPARSE_WHEN_FULL)).sum();
  }

  /**
   * Returns the adjacent segments to compact next; empty if none are worth it.
   *
   * @param segments all segments before the second-last checkpoint, in order
   * @param roomBytes the disk space that the copy may take
   */
  public List<SegmentUsage> choose(List<SegmentUsage> segments, long roomBytes) {
    if (usedBytes > capacityBytes / 2 || garbageBytes(needed(segments)) > toleratedBytes()) {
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

  private static List<SegmentUsage> needed(List<SegmentUsage> segments) {
    return segments.stream().filter(one -> one.need() != LogNeeds.Need.NONE).toList();
  }

  /** Groups the eligible segments into runs whose needed messages fit into one segment. */
  private List<List<SegmentUsage>> runs(
      List<SegmentUsage> segments, Predicate<SegmentUsage> eligible, long roomBytes) {
    List<List<SegmentUsage>> runs = new ArrayList<>();
    long leftBytes = -1;
    for (SegmentUsage segment : segments) {
      // A sample can miss what is smaller than one of its points.
      long bytes = segment.liveBytes() + segment.bytesOf(1);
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
