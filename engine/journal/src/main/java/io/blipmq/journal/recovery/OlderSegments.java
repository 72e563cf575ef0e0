package io.blipmq.journal.recovery;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.IndexDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.IndexWriter;
import io.blipmq.journal.segment.RecordView;
import io.blipmq.journal.segment.SegmentAudit;
import io.blipmq.journal.segment.SegmentHeaders;
import io.blipmq.journal.segment.SegmentIndex;
import io.blipmq.journal.segment.SegmentIndexes;
import io.blipmq.journal.segment.SegmentList;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Checks, at startup, the segments before the checkpoint where the replay starts. It reads only
 * those that are short, lack a header, have known damage or may be unsynced. It handles missing
 * parts like other damage, and works out which offsets were lost. Not thread-safe.
 *
 * <p>Checkpoints of early format versions have no list of segments; such a journal is not checked
 * until its next checkpoint.
 */
final class OlderSegments {
  private static final Logger LOG = Logger.of(OlderSegments.class);

  private final Disk disk;
  private final Salvage salvage;
  private final JournalHealth health;
  private final Losses losses;

  /** The size of each segment, updated by this class. */
  private final SortedMap<Long, Long> sizes;

  OlderSegments(
      Disk disk,
      Salvage salvage,
      JournalHealth health,
      Losses losses,
      SortedMap<Long, Long> sizes) {
    this.disk = disk;
    this.salvage = salvage;
    this.health = health;
    this.losses = losses;
    this.sizes = sizes;
  }

  /**
   * Checks and repairs the segments; returns the checkpoint's list of them.
   *
   * @param replayed the segments from the checkpoint on
   */
  SegmentList check(List<Long> replayed) throws IOException {
    long checkpoint = replayed.getFirst();
    var segments = new ListedSegments(disk);
    SegmentList listed = segments.of(checkpoint);
    SortedMap<Long, Finding> missing = new TreeMap<>();
    for (Finding loss : segments.losses(listed)) {
      // A segment that compaction has replaced is not needed, whatever its file holds.
      if (sizes.containsKey(loss.segment())
          || !disk.holds(SegmentDescriptor.name(loss.segment()))) {
        missing.put(loss.segment(), loss);
      }
    }
    Map<Long, Long> endIds = new HashMap<>();
    listed.segments().forEach(one -> endIds.put(one.firstId(), one.nextId()));
    if (!SyncMarks.coverEarlier(disk, replayed)) {
      mendUnsynced(listed, missing);
    }
    SortedMap<Long, Boolean> suspect = new TreeMap<>();
    for (long id : sizes.headMap(checkpoint).keySet()) {
      suspect.put(id, health.isDamaged(id) || !SegmentHeaders.isThere(disk, id));
    }
    missing.keySet().forEach(id -> suspect.put(id, true));
    if (suspect.containsValue(true)) {
      losses.skipped().incomplete();
      for (var one : suspect.entrySet()) {
        long id = one.getKey();
        if (one.getValue()) {
          mendSegment(id, endIds.getOrDefault(id, 0L), Optional.ofNullable(missing.get(id)));
        } else {
          showIndex(id);
        }
      }
    }
    return listed;
  }

  /** Notes what a segment has lost, sets new damage aside, and writes gap records in its place. */
  private void mendSegment(long id, long endId, Optional<Finding> loss) throws IOException {
    long end = loss.map(Finding::from).orElse(sizes.getOrDefault(id, 0L));
    SegmentAudit audit = SegmentAudit.of(disk, id, end, endId);
    boolean changed = loss.isPresent();
    if (end > 0) {
      show(id, audit, end);
      if (!SegmentHeaders.isThere(disk, id)) {
        salvage.setAside(header(id));
        mend(header(id));
      }
    }
    for (SegmentAudit.Hole hole : audit.holes().headMap(end).values()) {
      Finding finding = finding(id, hole);
      if (hole.kind() == SegmentAudit.Kind.DAMAGE && !health.knows(Damage.of(finding))) {
        salvage.setAside(finding);
        mend(finding);
        changed = true;
      }
    }
    if (loss.isPresent()) {
      long position = Math.max(end, SegmentDescriptor.HEADER_BYTES);
      losses.hole(id, audit, position, loss.get().firstLostId());
      salvage.setAside(loss.get());
      mend(loss.get());
    }
    if (changed) {
      long bytes = sizes.getOrDefault(id, 0L);
      var ignored = IndexWriter.write(disk, id, bytes, audit.index(bytes));
    }
  }

  /** Closes the holes that a power cut left in unsynced records before the checkpoint. */
  private void mendUnsynced(SegmentList listed, Map<Long, Finding> missing) throws IOException {
    long synced = SyncMarks.newest(disk, sizes.keySet());
    for (SegmentList.Entry one : listed.segments()) {
      long id = one.firstId();
      Finding loss = missing.get(id);
      boolean copy = sizes.containsKey(id) && CompactedHeader.read(disk, id).isPresent();
      if (loss != null && loss.firstLostId() > synced && (loss.from() == 0 || !copy)) {
        missing.remove(id);
        cutUnsynced(loss);
      }
      if (one.nextId() - 1 > synced && !copy && sizes.containsKey(id) && !missing.containsKey(id)) {
        closeHoles(one, synced);
      }
    }
  }

  private void closeHoles(SegmentList.Entry listed, long synced) throws IOException {
    long id = listed.firstId();
    if (id > synced && !SegmentHeaders.isThere(disk, id)) {
      mend(header(id));
    }
    long size = sizes.getOrDefault(id, 0L);
    for (SegmentAudit.Hole hole :
        SegmentAudit.of(disk, id, size, listed.nextId()).holes().values()) {
      if (hole.kind() == SegmentAudit.Kind.DAMAGE && hole.firstLostId() > synced) {
        report(finding(id, hole));
        mend(finding(id, hole));
      }
    }
  }

  /** Handles unsynced records that a power cut lost, although the later checkpoint survived. */
  private void cutUnsynced(Finding loss) throws IOException {
    report(loss);
    if (loss.to() > 0) {
      salvage.cutUnsynced(SegmentDescriptor.name(loss.segment()), loss.from(), loss.to());
    }
    mend(loss);
  }

  /**
   * Reports a hole that no sync mark covers. It is damage if a clean stop has synced it, but no
   * recovery policy refuses it.
   */
  private void report(Finding hole) throws IOException {
    if (hole.firstLostId() <= CleanEnd.lastId(disk)) {
      new Salvage(disk, RecoveryPolicy.SALVAGE, health).setAside(hole);
      return;
    }
    LOG.warn(
        "event=journal_unsynced_lost segment={} offset={} first_lost={}"
            + " lost_records={} reason=\"lost in a power cut before it was synced\"",
        SegmentDescriptor.name(hole.segment()),
        hole.from(),
        hole.firstLostId(),
        hole.lostRecords());
  }

  private static Finding header(long id) {
    return Finding.atStart(Finding.Kind.HEADER, id, SegmentDescriptor.HEADER_BYTES);
  }

  private Finding finding(long id, SegmentAudit.Hole hole) {
    var kind = hole.to() < sizes.getOrDefault(id, 0L) ? Finding.Kind.CHECKSUM : Finding.Kind.LOST;
    return new Finding(kind, id, hole.from(), hole.to(), hole.firstLostId(), hole.lostRecords());
  }

  private void mend(Finding finding) throws IOException {
    long end = salvage.mend(finding);
    if (finding.kind() == Finding.Kind.LOST) {
      sizes.put(finding.segment(), end);
    }
  }

  /** Passes a damaged segment's offsets and holes on, in their order. */
  private void show(long id, SegmentAudit audit, long end) throws IOException {
    audit.walk(
        end,
        new SegmentAudit.Visitor() {
          @Override
          public void messages(RecordView record, long position) {
            losses.skipped().see(record.topic(), record.partition(), record.first(), record.end());
          }

          @Override
          public void hole(long firstLostId, long position) {
            losses.hole(id, audit, position, firstLostId);
          }
        });
  }

  /** Passes an intact segment's offsets on, which bound the losses of its neighbors. */
  private void showIndex(long id) throws IOException {
    SegmentIndex.Visitor visitor =
        (topic, partition, first, last) -> {
          if (topic != IndexDescriptor.GAPS) {
            losses.skipped().see(topic, partition, first, last + 1);
          }
          return true;
        };
    long end = sizes.getOrDefault(id, 0L);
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
  }
}
