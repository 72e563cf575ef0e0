package io.blipmq.journal.segment;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.format.MalformedRecordException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The segments before a checkpoint, as they were when it began. Recovery compares them with those
 * on disk. The list is the checkpoint's second record:
 *
 * <pre>
 *   | count, u32 | count × | first id, u64 | next id, u64 | bytes, u64 | checksum, u32 |
 * </pre>
 *
 * <p>The next id is the id after the segment's last record, and the checksum is that of its first
 * record. Immutable.
 */
public record SegmentList(List<Entry> segments) {
  public static final SegmentList NONE = new SegmentList(List.of());

  private static final int ENTRY_BYTES = 3 * Long.BYTES + Integer.BYTES;

  /**
   * A listed segment.
   *
   * @param firstId the first record's id
   * @param nextId the id after the last record
   * @param bytes the size of the file
   * @param checksum the first record's checksum, to detect another segment with the same name
   */
  public record Entry(long firstId, long nextId, long bytes, int checksum) {}

  /** Returns the list for a new checkpoint. Reuses this list's entries for unchanged segments. */
  public SegmentList next(Disk disk, LogSegments log, long checkpoint) throws IOException {
    Map<Long, Entry> known = new HashMap<>();
    segments.forEach(one -> known.put(one.firstId(), one));
    List<Long> ids = log.sealed();
    List<Entry> next = new ArrayList<>(ids.size());
    for (int i = 0; i < ids.size(); i++) {
      long id = ids.get(i);
      LogSegments.View view = log.view(id);
      if (view != null) {
        Entry old = known.get(id);
        if (old == null || old.bytes() != view.end()) {
          long following = i + 1 < ids.size() ? ids.get(i + 1) : checkpoint;
          long nextId = old == null ? following : old.nextId();
          try {
            old = new Entry(id, nextId, view.end(), SegmentHeaders.checksum(disk, id));
          } catch (IOException e) {
            if (log.view(id) != null) {
              throw e;
            }
            // The reading thread has just deleted the segment.
            continue;
          }
        }
        next.add(old);
      }
    }
    return new SegmentList(next);
  }

  /** Returns the encoded size. */
  public int bytes() {
    return Integer.BYTES + segments.size() * ENTRY_BYTES;
  }

  public void encode(ByteBuffer target) {
    target.putInt(segments.size());
    for (Entry one : segments) {
      target
          .putLong(one.firstId())
          .putLong(one.nextId())
          .putLong(one.bytes())
          .putInt(one.checksum());
    }
  }

  /** Reads a body that begins at the buffer's position and ends at its limit. */
  public static SegmentList decode(ByteBuffer source) throws MalformedRecordException {
    int count = source.remaining() < Integer.BYTES ? -1 : source.getInt();
    if (count < 0 || source.remaining() != (long) count * ENTRY_BYTES) {
      throw new MalformedRecordException("the segment list does not match its declared length");
    }
    List<Entry> segments = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      segments.add(
          new Entry(source.getLong(), source.getLong(), source.getLong(), source.getInt()));
    }
    return new SegmentList(segments);
  }
}
