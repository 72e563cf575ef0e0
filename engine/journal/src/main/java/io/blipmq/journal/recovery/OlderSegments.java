package io.blipmq.journal.recovery;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.SegmentIndex;
import io.blipmq.journal.segment.SegmentIndexes;
import io.blipmq.journal.segment.SegmentList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Checks, at startup, the segments before the checkpoint where the replay starts. It does not read
 * them, but handles missing parts like other damage, and works out which offsets were lost. Not
 * thread-safe.
 *
 * <p>Checkpoints of early format versions have no list of segments; such a journal is not checked
 * until its next checkpoint.
 */
final class OlderSegments {
  private static final Logger LOG = Logger.of(OlderSegments.class);

  private final Disk disk;
  private final Salvage salvage;
  private final LostOffsets lost;

  /** The size of each segment, updated by this class. */
  private final SortedMap<Long, Long> sizes;

  OlderSegments(Disk disk, Salvage salvage, LostOffsets lost, SortedMap<Long, Long> sizes) {
    this.disk = disk;
    this.salvage = salvage;
    this.lost = lost;
    this.sizes = sizes;
  }

  /** Checks and repairs the segments; returns the checkpoint's list of them. */
  SegmentList check(long checkpoint, JournalHealth health) throws IOException {
    var segments = new ListedSegments(disk);
    SegmentList listed = segments.of(checkpoint);
    List<SegmentLoss> losses = new ArrayList<>(segments.losses(listed));
    // A segment that compaction has replaced is not needed, whatever its file holds.
    losses.removeIf(
        loss -> loss.kind() != SegmentLoss.Kind.MISSING && !sizes.containsKey(loss.segment()));
    if (!losses.isEmpty()) {
      long synced = SyncMarks.newest(disk, sizes.keySet());
      for (SegmentLoss loss : List.copyOf(losses)) {
        if (loss.firstLostId() > synced
            && (loss.end() == 0 || CompactedHeader.read(disk, loss.segment()).isEmpty())) {
          losses.remove(loss);
          cutUnsynced(loss);
        }
      }
    }
    if (!losses.isEmpty() || health.isDamagedBefore(checkpoint)) {
      showOffsets(checkpoint, losses);
    }
    mend(losses);
    return listed;
  }

  /** Sets the damaged bytes aside, and writes gap records in their place. */
  private void mend(List<SegmentLoss> losses) throws IOException {
    for (SegmentLoss loss : losses) {
      String name = SegmentDescriptor.name(loss.segment());
      long size = sizes.getOrDefault(loss.segment(), 0L);
      salvage.setAside(name, loss.end(), size, loss.damage());
      writeGap(loss);
    }
  }

  /** Handles unsynced records that a power cut lost, although the later checkpoint survived. */
  private void cutUnsynced(SegmentLoss loss) throws IOException {
    String name = SegmentDescriptor.name(loss.segment());
    long size = sizes.getOrDefault(loss.segment(), 0L);
    if (size > 0) {
      salvage.cutUnsynced(name, loss.end(), size);
    }
    writeGap(loss);
    LOG.warn(
        "event=journal_unsynced_lost segment={} offset={} first_lost={}"
            + " lost_records={} reason=\"lost in a power cut before it was synced\"",
        name,
        loss.end(),
        loss.firstLostId(),
        loss.lostRecords());
  }

  private void writeGap(SegmentLoss loss) throws IOException {
    sizes.put(
        loss.segment(),
        loss.end() == 0
            ? salvage.writeOnlyGap(loss.segment())
            : salvage.writeGapAtEnd(loss.segment(), loss.end(), loss.firstLostId()));
  }

  /**
   * Feeds {@link LostOffsets} with the offsets and gaps of the segments before a checkpoint.
   *
   * @param losses the losses that have not been repaired yet
   */
  private void showOffsets(long checkpoint, List<SegmentLoss> losses) throws IOException {
    lost.incomplete();
    SortedMap<Long, Optional<SegmentLoss>> all = new TreeMap<>();
    sizes.headMap(checkpoint).keySet().forEach(id -> all.put(id, Optional.empty()));
    losses.forEach(loss -> all.put(loss.segment(), Optional.of(loss)));
    for (var one : all.entrySet()) {
      if (one.getValue().isPresent()) {
        showLoss(one.getValue().get());
      } else {
        showSegment(one.getKey(), sizes.getOrDefault(one.getKey(), 0L));
      }
    }
  }

  private void showSegment(long id, long end) throws IOException {
    List<Long> gaps = new ArrayList<>();
    SegmentIndex.Visitor visitor =
        (topic, partition, first, last) -> {
          if (topic == IndexDescriptor.GAPS) {
            gaps.add(last);
          } else {
            lost.see(topic, partition, first, last + 1);
          }
          return true;
        };
    Optional<SegmentIndex> found = SegmentIndex.open(disk, id, end, false);
    if (found.isPresent()) {
      try (SegmentIndex index = found.get()) {
        index.partitions(visitor);
      }
    } else {
      SegmentIndexes.make(disk, id, end)
          .partitions((topic, partition, first, last, entries) ->
              visitor.partition(topic, partition, first, last));
    }
    // The index does not order gaps among messages. They are usually at the segment's end.
    gaps.forEach(lost::gap);
  }

  /** Uses the surviving index to learn which offsets a lost segment held. */
  private void showLoss(SegmentLoss loss) throws IOException {
    if (loss.end() > 0) {
      showSegment(loss.segment(), loss.end());
    }
    Optional<SegmentIndex> found =
        SegmentIndex.open(disk, loss.segment(), loss.listedBytes(), false);
    if (found.isEmpty()) {
      lost.gap(loss.firstLostId());
      return;
    }
    try (SegmentIndex index = found.get()) {
      index.partitions((topic, partition, first, last) -> {
        lost.see(topic, partition, first, first);
        return true;
      });
      lost.gap(loss.firstLostId());
      index.partitions((topic, partition, first, last) -> {
        lost.see(topic, partition, last + 1, last + 1);
        return true;
      });
    }
  }
}
