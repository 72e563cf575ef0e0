package io.blipmq.journal.recovery;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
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
 * What a start does about the segments before the checkpoint that it reads from. It does not read
 * them, but sets aside what is lost of them like other damage, and finds out which offsets that
 * were. One thread.
 *
 * <p>Checkpoints of early format versions have no list of segments; such a journal is not compared
 * until its next checkpoint.
 */
final class OlderSegments {
  private static final Logger LOG = Logger.of(OlderSegments.class);

  private final Disk disk;
  private final Salvage salvage;
  private final LostOffsets lost;

  /** What each segment takes; kept right. */
  private final SortedMap<Long, Long> sizes;

  OlderSegments(Disk disk, Salvage salvage, LostOffsets lost, SortedMap<Long, Long> sizes) {
    this.disk = disk;
    this.salvage = salvage;
    this.lost = lost;
    this.sizes = sizes;
  }

  /** Looks at them; says which ones the checkpoint lists. */
  SegmentList check(long checkpoint, JournalHealth health) throws IOException {
    var segments = new ListedSegments(disk);
    SegmentList listed = segments.of(checkpoint);
    List<SegmentLoss> losses = new ArrayList<>(segments.losses(listed));
    if (!losses.isEmpty()) {
      long synced = SyncMarks.newest(disk, sizes.keySet());
      for (SegmentLoss loss : List.copyOf(losses)) {
        if (loss.firstLostId() > synced) {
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

  /** Sets aside what is lost, and leaves a gap in its place. */
  private void mend(List<SegmentLoss> losses) throws IOException {
    for (SegmentLoss loss : losses) {
      String name = SegmentDescriptor.name(loss.segment());
      long size = sizes.getOrDefault(loss.segment(), 0L);
      salvage.setAside(name, loss.end(), size, loss.damage());
      writeGap(loss);
    }
  }

  /** What had not been synced may be missing after a power cut, though the checkpoint is there. */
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
   * Shows which offsets the segments before a checkpoint have, and where between them something is
   * missing.
   *
   * @param losses what has not been mended yet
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
    // What a segment lacks is mostly its end.
    gaps.forEach(lost::gap);
  }

  /** The index says what was in a segment that is gone. */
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
