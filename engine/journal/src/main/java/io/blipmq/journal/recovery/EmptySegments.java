package io.blipmq.journal.recovery;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.SegmentHeaders;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The newest segments, if they hold no valid record. A crash leaves such segments, so they are a
 * torn tail, unless the rest of the folder proves that they had been synced. Not thread-safe.
 */
public final class EmptySegments {
  private final Disk disk;
  private final SegmentReader reading = new SegmentReader();

  /** All segments, ascending. Those from the index {@link #first} on are empty. */
  private final List<Long> ids;

  private int first;

  private EmptySegments(Disk disk, List<Long> ids) {
    this.disk = disk;
    this.ids = ids;
    first = ids.size();
  }

  public static EmptySegments among(Disk disk, List<Long> ids) throws IOException {
    var empty = new EmptySegments(disk, ids);
    while (empty.first > 0 && !empty.hasRecord(ids.get(empty.first - 1))) {
      empty.first--;
    }
    return empty;
  }

  private boolean hasRecord(long id) throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
      return reading.on(file).find(SegmentDescriptor.HEADER_BYTES, id) >= 0;
    }
  }

  /** Returns the segments up to the last one that has a valid record. */
  List<Long> earlier() {
    return ids.subList(0, first);
  }

  /** Returns the last segment that has a valid record; 0 if none has. */
  public long lastWithRecords() {
    return first == 0 ? 0 : ids.get(first - 1);
  }

  List<Long> ids() {
    return ids.subList(first, ids.size());
  }

  /**
   * Returns the damage if no crash can explain how the journal ends. The header of segment 1 is
   * synced before anything else is written, and two synced checkpoints follow every segment that is
   * deleted or compacted.
   */
  public Optional<Finding> damage() throws IOException {
    if (first == 0) {
      return ids.isEmpty() || (ids.getFirst() == 1 && hasOnlyBegun())
          ? Optional.empty()
          : Optional.of(from(ids.getFirst()));
    }
    return CompactedHeader.read(disk, ids.get(first - 1))
        .map(header -> from(first < ids.size() ? ids.get(first) : header.lastSegment() + 1));
  }

  private boolean hasOnlyBegun() throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(1))) {
      return SegmentHeaders.isThere(reading.on(file))
          || (ids.size() == 1 && file.size() <= SegmentDescriptor.HEADER_BYTES);
    }
  }

  private Finding from(long segment) {
    long records = Math.max(1, ids.getLast() - segment + 1);
    return new Finding(Finding.Kind.LOST, segment, 0, 0, segment, records);
  }

  /** Sets the first segment aside as the given damage, and reports what is gone with all. */
  void setAside(Finding lost, Salvage salvage, JournalHealth health) throws IOException {
    long id = lost.segment();
    long size = 0;
    if (first < ids.size()) {
      try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
        size = file.size();
      }
    }
    salvage.setAside(new Finding(lost.kind(), id, 0, size, id, lost.lostRecords()));
    health.lost(
        Damage.of(lost), "all topics, groups and messages, because no checkpoint can be read");
  }

  /** Deletes the segments, and saves any bytes that a crash does not explain. */
  void remove(Salvage salvage, long syncedId) throws IOException {
    // The oldest goes last, so that a crash never leaves a journal without its beginning.
    for (long id : ids().reversed()) {
      String name = SegmentDescriptor.name(id);
      long size;
      long content;
      boolean begun;
      try (SegmentFile file = disk.open(name)) {
        SegmentReader segment = reading.on(file);
        size = segment.size();
        content = segment.contentEnd(0);
        begun = content <= SegmentDescriptor.HEADER_BYTES || SegmentHeaders.isThere(segment);
      }
      if (begun) {
        salvage.logTornTail(name, SegmentDescriptor.HEADER_BYTES, content, size);
      } else if (id > syncedId) {
        salvage.cutUnsynced(name, 0, content);
        salvage.logTornTail(name, 0, content, size);
      } else {
        salvage.setAside(Finding.atStart(Finding.Kind.END, id, content));
      }
      disk.delete(name);
      disk.syncFolder();
    }
  }
}
