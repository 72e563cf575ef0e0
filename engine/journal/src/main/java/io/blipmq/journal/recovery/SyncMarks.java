package io.blipmq.journal.recovery;

import io.blipmq.api.spi.Logger;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.DiskFullException;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;

/**
 * Tracks the sync marks read so far, which say through which id the log was synced. Missing records
 * after that id are not damage: a power cut may have lost them.
 */
public final class SyncMarks {
  private static final Logger LOG = Logger.of(SyncMarks.class);
  private static final int BUFFER_BYTES = 256 << 10;

  private Mark last = new Mark(0, 0);

  /** The latest mark before which every record is synced. */
  private Mark covered = last;

  private long syncedId;

  /** The id of a sync mark, and its position in its segment. */
  private record Mark(long id, long at) {}

  /** Takes the record in the buffer into account, if it is a sync mark. */
  void see(long id, long at, ByteBuffer record) {
    int start = record.position();
    if (record.get(start + RecordDescriptor.TYPE_OFFSET) == RecordDescriptor.SYNCED
        && record.remaining() == RecordDescriptor.SYNC_MARK_BYTES) {
      Mark before = last;
      last = new Mark(id, at);
      syncedId = Math.max(syncedId, record.getLong(start + RecordDescriptor.BODY_OFFSET));
      if (before.id - 1 <= syncedId) {
        covered = id - 1 <= syncedId ? last : before;
      }
    }
  }

  /** Returns the id of the last sync mark. */
  long lastMark() {
    return last.id;
  }

  /** Returns the id through which the log was synced. */
  long syncedId() {
    return syncedId;
  }

  /**
   * Writes the records that no sync mark covers again, and syncs them. They may be only in the page
   * cache, but are served from now on, and must be as durable as later synced records. A sync alone
   * would not do: after a failed one, the cache takes pages for written that the disk lacks.
   *
   * @param sizes the size of every segment, by its first id
   * @param lastEnd the end of the records in the last segment
   */
  void storeRest(Disk disk, SortedMap<Long, Long> sizes, long nextId, long lastEnd)
      throws IOException {
    long following = nextId;
    long synced = syncedId;
    for (long id : List.copyOf(sizes.keySet()).reversed()) {
      if (following - 1 <= synced) {
        break;
      }
      if (synced == 0) {
        // The last mark may precede the checkpoint at which the replay began.
        synced = behind(disk, List.of(id), SegmentDescriptor.HEADER_BYTES, id);
      }
      boolean compacted = CompactedHeader.read(disk, id).isPresent();
      try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
        if (!compacted) {
          long from = covered.id >= id && covered.id < following ? covered.at : 0;
          rewrite(file, from, id == sizes.lastKey() ? lastEnd : file.size());
        }
        file.sync();
      }
      following = id;
    }
    if (following < nextId) {
      disk.syncFolder();
    }
  }

  private static void rewrite(SegmentFile file, long from, long to) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(Math.clamp(to - from, 0, BUFFER_BYTES));
    try {
      for (long at = from; at < to; at += buffer.limit()) {
        if (file.read(buffer.clear().limit((int) Math.min(to - at, BUFFER_BYTES)), at) < 0) {
          return;
        }
        file.write(buffer.flip(), at);
      }
    } catch (DiskFullException e) {
      // A copy-on-write file system needs space for this, and the broker must start to free some.
      LOG.warn("event=journal_tail_not_rewritten reason=\"{}\"", e.getMessage());
    }
  }

  /** Returns the synced id from the newest segment that has a sync mark; 0 if none has. */
  public static long newest(Disk disk, Collection<Long> segments) throws IOException {
    for (long id : List.copyOf(segments).reversed()) {
      long synced = behind(disk, List.of(id), SegmentDescriptor.HEADER_BYTES, id);
      if (synced > 0) {
        return synced;
      }
    }
    return 0;
  }

  /**
   * Returns the highest synced id in the rest of a log, skipping damaged ranges.
   *
   * @param from the position in the first segment at which to start
   * @param minId the lowest possible id of a record there
   */
  static long behind(Disk disk, List<Long> segments, long from, long minId) throws IOException {
    return scan(disk, segments, from, minId, Long.MAX_VALUE);
  }

  /** Returns whether a mark in these segments says that all earlier segments are synced. */
  static boolean coverEarlier(Disk disk, List<Long> segments) throws IOException {
    long first = segments.getFirst();
    return scan(disk, segments, SegmentDescriptor.HEADER_BYTES, first, first - 1) >= first - 1;
  }

  /** Like {@link #behind}, but stops at the first mark that reaches the id {@code enough}. */
  private static long scan(Disk disk, List<Long> segments, long from, long minId, long enough)
      throws IOException {
    var marks = new SyncMarks();
    var reading = new SegmentReader();
    long at = from;
    long min = minId;
    for (long id : segments) {
      if (CompactedHeader.read(disk, id).isPresent()) {
        // It has no sync marks, and its ids may overlap those of later segments.
        at = SegmentDescriptor.HEADER_BYTES;
        continue;
      }
      min = Math.max(min, id);
      try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
        SegmentReader segment = reading.on(file);
        // After a hole or a gap, the next id may be higher than the remaining bytes suggest.
        for (at = segment.findInSegment(at, min); at >= 0; at = segment.findInSegment(at, min)) {
          int bytes = segment.record(at, min, Long.MAX_VALUE);
          marks.see(segment.id(at), at, segment.bytes(at, bytes));
          if (marks.syncedId() >= enough) {
            return marks.syncedId();
          }
          min = segment.id(at) + 1;
          at += bytes;
        }
      }
      at = SegmentDescriptor.HEADER_BYTES;
    }
    return marks.syncedId();
  }
}
