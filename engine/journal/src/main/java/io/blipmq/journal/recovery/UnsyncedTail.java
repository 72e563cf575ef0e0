package io.blipmq.journal.recovery;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;

/** Truncates the log before a hole that a power cut left in unsynced data. */
final class UnsyncedTail {
  private static final Logger LOG = Logger.of(UnsyncedTail.class);

  private final Disk disk;
  private final Salvage salvage;

  /** The size of each segment, updated by this class. */
  private final SortedMap<Long, Long> sizes;

  UnsyncedTail(Disk disk, Salvage salvage, SortedMap<Long, Long> sizes) {
    this.disk = disk;
    this.salvage = salvage;
    this.sizes = sizes;
  }

  /** Truncates the first of these segments at a position, and deletes the others, newest first. */
  void cut(List<Long> ids, long at, long nextId) throws IOException {
    long bytes = 0;
    for (int i = ids.size() - 1; i >= 0; i--) {
      long from = i == 0 ? at : SegmentDescriptor.HEADER_BYTES;
      bytes += cutOne(ids.get(i), from);
      sizes.remove(ids.get(i));
    }
    if (at > SegmentDescriptor.HEADER_BYTES) {
      sizes.put(ids.getFirst(), at);
    }
    LOG.warn(
        "event=journal_unsynced_tail segment={} offset={} first_lost={} bytes={}"
            + " reason=\"some unsynced data was lost in a power cut; the journal now ends"
            + " before the gap, and the data after it is saved in unsynced-*.bytes\"",
        SegmentDescriptor.name(ids.getFirst()),
        at,
        nextId,
        bytes);
  }

  private long cutOne(long id, long from) throws IOException {
    String name = SegmentDescriptor.name(id);
    long content;
    try (SegmentFile file = disk.open(name)) {
      content = new SegmentReader().on(file).contentEnd(from);
    }
    salvage.cutUnsynced(name, from, content);
    return content - from;
  }
}
