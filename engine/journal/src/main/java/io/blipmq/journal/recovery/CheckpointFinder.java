package io.blipmq.journal.recovery;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.Checkpoints;
import io.blipmq.journal.segment.CompactedHeader;
import io.blipmq.journal.segment.SegmentHeaders;
import io.blipmq.journal.segment.SegmentReader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Finds the segment at which a replay starts: the newest one that begins with a complete
 * checkpoint, whose records all have consecutive ids and valid checksums.
 */
public final class CheckpointFinder {
  private static final byte CHECKPOINT_BEGIN = RecordDescriptor.CHECKPOINT_BEGIN;
  private static final byte CHECKPOINT_END = RecordDescriptor.CHECKPOINT_END;

  private final Disk disk;
  private final SegmentReader reading;

  public CheckpointFinder(Disk disk, SegmentReader reading) {
    this.disk = disk;
    this.reading = reading;
  }

  /** Returns that segment's index in the list; −1 if no checkpoint is complete. */
  public int find(List<Long> segments) throws IOException {
    for (int i = segments.size() - 1; i >= 0; i--) {
      OptionalLong number = checkpointAt(segments.get(i));
      if (number.isPresent() && end(segments.subList(i, segments.size()), number) > 0) {
        return i;
      }
    }
    return -1;
  }

  /** Returns the last complete checkpoint before the segment at the given index. */
  Optional<Checkpoints.Complete> findBefore(List<Long> segments, int index) throws IOException {
    for (int i = index - 1; i >= 0; i--) {
      OptionalLong number = checkpointAt(segments.get(i));
      long end = number.isPresent() ? end(segments.subList(i, index), number) : 0;
      if (end > 0) {
        return Optional.of(new Checkpoints.Complete(segments.get(i), end, 0));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the newest segment with the first or last record of any checkpoint but the first, even
   * a damaged one; 0 if there is none. Earlier segments may have been deleted on purpose.
   */
  long lastTrace(List<Long> segments) throws IOException {
    for (long id : segments.reversed()) {
      try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
        SegmentReader segment = reading.on(file);
        long at = segment.findInSegment(SegmentDescriptor.HEADER_BYTES, id);
        while (at >= 0) {
          ByteBuffer record = segment.bytes(at, segment.record(at, id, Long.MAX_VALUE));
          if (number(record, CHECKPOINT_BEGIN).orElse(0) > 1
              || number(record, CHECKPOINT_END).orElse(0) > 1) {
            return id;
          }
          at = segment.findInSegment(at + record.remaining(), id);
        }
      }
    }
    return 0;
  }

  /** Returns the number of the checkpoint that begins a segment, if one does. */
  private OptionalLong checkpointAt(long id) throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
      SegmentReader segment = reading.on(file);
      int bytes = segment.record(SegmentDescriptor.HEADER_BYTES, id, id);
      return bytes > 0 && SegmentHeaders.isThere(segment)
          ? number(segment.bytes(SegmentDescriptor.HEADER_BYTES, bytes), CHECKPOINT_BEGIN)
          : OptionalLong.empty();
    }
  }

  /**
   * Returns the id of the end record of the checkpoint that begins the first segment; 0 if none.
   */
  private long end(List<Long> segments, OptionalLong number) throws IOException {
    long nextId = segments.getFirst();
    for (long id : segments) {
      if (id != nextId || CompactedHeader.read(disk, id).isPresent()) {
        return 0;
      }
      try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
        SegmentReader segment = reading.on(file);
        long at = SegmentDescriptor.HEADER_BYTES;
        int bytes = segment.record(at, nextId, nextId);
        while (bytes > 0) {
          ByteBuffer record = segment.bytes(at, bytes);
          if (RecordDescriptor.isGap(record)) {
            return 0;
          }
          if (number(record, CHECKPOINT_END).equals(number)) {
            return nextId;
          }
          nextId++;
          at += bytes;
          bytes = segment.record(at, nextId, nextId);
        }
      }
    }
    return 0;
  }

  private static byte type(ByteBuffer record) {
    return record.get(record.position() + RecordDescriptor.TYPE_OFFSET);
  }

  private static OptionalLong number(ByteBuffer record, byte type) {
    return type(record) == type && record.remaining() >= RecordDescriptor.BODY_OFFSET + Long.BYTES
        ? OptionalLong.of(record.getLong(record.position() + RecordDescriptor.BODY_OFFSET))
        : OptionalLong.empty();
  }
}
