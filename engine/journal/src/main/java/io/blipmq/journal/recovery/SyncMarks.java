package io.blipmq.journal.recovery;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;

/**
 * Tracks the sync marks read so far, which say through which id the log was synced. Missing records
 * after that id are not damage: a power cut may have lost them.
 */
public final class SyncMarks {
  private long lastMark;
  private long syncedId;

  /** Takes the record in the buffer into account, if it is a sync mark. */
  void see(long id, ByteBuffer record) {
    int start = record.position();
    if (record.get(start + RecordDescriptor.TYPE_OFFSET) == RecordDescriptor.SYNCED
        && record.remaining() == RecordDescriptor.SYNC_MARK_BYTES) {
      lastMark = id;
      syncedId = Math.max(syncedId, record.getLong(start + RecordDescriptor.BODY_OFFSET));
    }
  }

  /** Returns the id of the last sync mark. */
  long lastMark() {
    return lastMark;
  }

  /** Returns the id through which the log was synced. */
  long syncedId() {
    return syncedId;
  }

  /**
   * Syncs the segments with records after the last sync mark. A killed process may have left them
   * only in the page cache. They are served from now on, and must be as durable as later synced
   * records.
   *
   * @param segments all segments, ascending
   */
  void syncRest(Disk disk, Collection<Long> segments, long nextId) throws IOException {
    long following = nextId;
    for (long id : List.copyOf(segments).reversed()) {
      if (following - 1 <= syncedId) {
        break;
      }
      try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
        file.sync();
      }
      following = id;
    }
    if (following < nextId) {
      disk.syncFolder();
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
        for (at = segment.find(at, min); at >= 0; at = segment.find(at, min)) {
          int bytes = segment.record(at, min, Long.MAX_VALUE);
          marks.see(segment.id(at), segment.bytes(at, bytes));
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
