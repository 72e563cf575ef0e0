package io.blipmq.journal.segment;

import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Divides a segment into valid records and unreadable ranges, for a start, the offline tool and
 * {@link SegmentAudit}. It changes nothing. Not thread-safe.
 *
 * <pre>
 *   ▐▒▒████████▒▒▒▒████████▓▓▓████████▒▒▒▒░░░░░░▌
 *    HEADER    CHECKSUM    CONTENT    END  zeros, not written yet
 * </pre>
 *
 * <p>A record is valid if its checksum is right and it has the next id, or any higher one after a
 * gap record. Only the rest of the log can show whether a finding is damage, a torn tail or a hole
 * in unsynced data.
 */
public final class SegmentScan {
  /** Receives a segment's contents in order. Each method returns false to stop the scan. */
  public interface Visitor {
    /**
     * Receives a valid record, including its header. The buffer is valid until the next read.
     *
     * @throws MalformedRecordException to get the record back as a finding
     */
    boolean record(long id, long position, ByteBuffer record)
        throws IOException, MalformedRecordException;

    /** Receives an unreadable range. It may overwrite that range. */
    boolean damage(Finding finding) throws IOException;
  }

  private final SegmentReader reader;
  private final long segment;
  private final Visitor visitor;
  private final boolean ordered;

  private long at = SegmentDescriptor.HEADER_BYTES;
  private long nextId;
  private boolean afterGap;

  /** The position after the last byte that is not zero; −1 until it has been looked for. */
  private long contentEnd = -1;

  private SegmentScan(SegmentReader reader, long segment, Visitor visitor, boolean ordered) {
    this.reader = reader;
    this.segment = segment;
    this.visitor = visitor;
    this.ordered = ordered;
    nextId = segment;
  }

  /** Scans the segment that the reader is on, and that has the given first id. */
  public static ScanEnd of(SegmentReader reader, long segment, Visitor visitor) throws IOException {
    return new SegmentScan(reader, segment, visitor, true).run();
  }

  /** Like {@link #of}, but accepts the segment's ids in any order, as readers of messages do. */
  static ScanEnd inAnyOrder(SegmentReader reader, long segment, Visitor visitor)
      throws IOException {
    return new SegmentScan(reader, segment, visitor, false).run();
  }

  private ScanEnd run() throws IOException {
    long header = Math.min(reader.size(), SegmentDescriptor.HEADER_BYTES);
    boolean goesOn =
        SegmentHeaders.isThere(reader)
            || visitor.damage(Finding.atStart(Finding.Kind.HEADER, segment, header));
    while (goesOn) {
      long maxId = ordered && !afterGap ? nextId : Long.MAX_VALUE;
      int bytes = reader.record(at, ordered ? nextId : segment, maxId);
      goesOn = bytes > 0 ? passRecord(bytes) : passUnreadable();
    }
    return new ScanEnd(nextId, afterGap, at);
  }

  private boolean passRecord(int bytes) throws IOException {
    long position = at;
    ByteBuffer record = reader.bytes(position, bytes);
    long id = record.getLong(record.position());
    afterGap = RecordDescriptor.isGap(record);
    nextId = id + 1;
    at += bytes;
    try {
      return visitor.record(id, position, record);
    } catch (MalformedRecordException e) {
      return visitor.damage(new Finding(Finding.Kind.CONTENT, segment, position, at, id, 1));
    }
  }

  private boolean passUnreadable() throws IOException {
    if (contentEnd < 0) {
      contentEnd = reader.contentEnd(at);
    }
    if (at >= contentEnd) {
      return false;
    }
    long next = reader.findBehind(at, nextId);
    if (next < 0) {
      var _ = visitor.damage(new Finding(Finding.Kind.END, segment, at, contentEnd, nextId, 0));
      return false;
    }
    long id = reader.id(next);
    if (!visitor.damage(
        new Finding(Finding.Kind.CHECKSUM, segment, at, next, nextId, id - nextId))) {
      return false;
    }
    at = next;
    nextId = id;
    afterGap = false;
    return true;
  }
}
