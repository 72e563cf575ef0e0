package io.blipmq.journal.tool;

import io.blipmq.api.BlipException;
import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import io.blipmq.journal.format.RecordDecoder;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import io.blipmq.journal.segment.Finding;
import io.blipmq.journal.segment.SegmentList;
import io.blipmq.journal.segment.SegmentReader;
import io.blipmq.journal.segment.SegmentScan;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Decodes the records that a {@link SegmentScan} finds, for the offline tool. Stateless. */
final class SegmentDecoder implements SegmentScan.Visitor {
  private final String place;
  private final long segment;
  private final ScanVisitor visitor;

  SegmentDecoder(String place, long segment, ScanVisitor visitor) {
    this.place = place;
    this.segment = segment;
    this.visitor = visitor;
  }

  @Override
  public boolean record(long id, long position, ByteBuffer record) throws MalformedRecordException {
    int bytes = record.remaining();
    try {
      var content = content(record.position(record.position() + RecordDescriptor.HEADER_BYTES));
      return visitor.record(new FoundRecord(segment, position, bytes, id, content));
    } catch (NewerRecordException e) {
      throw new BlipException.StorageFailed(
          ("segment %s of %s has a record of %s, which this BlipMQ does not support;"
                  + " upgrade BlipMQ")
              .formatted(SegmentDescriptor.name(segment), place, e.getMessage()));
    }
  }

  @Override
  public boolean damage(Finding finding) {
    visitor.damage(finding);
    return true;
  }

  /** Tries to decode the first record of a damaged range, despite its wrong checksum. */
  static Optional<LogRecord> apparent(SegmentReader bytes, Finding range) throws IOException {
    long room = range.to() - range.from() - RecordDescriptor.HEADER_BYTES;
    if (range.kind() == Finding.Kind.HEADER || room < RecordDescriptor.PREFIX_BYTES) {
      return Optional.empty();
    }
    ByteBuffer header = bytes.bytes(range.from(), RecordDescriptor.HEADER_BYTES);
    int length = header.getInt(header.position() + RecordDescriptor.LENGTH_OFFSET);
    if (length < RecordDescriptor.PREFIX_BYTES || length > room) {
      return Optional.empty();
    }
    try {
      ByteBuffer payload = bytes.bytes(range.from() + RecordDescriptor.HEADER_BYTES, length);
      return content(payload) instanceof FoundRecord.Content.Stored(LogRecord record)
          ? Optional.of(record)
          : Optional.empty();
    } catch (MalformedRecordException | NewerRecordException e) {
      return Optional.empty();
    }
  }

  private static FoundRecord.Content content(ByteBuffer payload)
      throws MalformedRecordException, NewerRecordException {
    byte type = payload.get(payload.position());
    return switch (type) {
      case RecordDescriptor.GAP -> new FoundRecord.Content.Gap();
      case RecordDescriptor.SYNCED -> synced(payload);
      case RecordDescriptor.SEGMENTS ->
          new FoundRecord.Content.Segments(
              SegmentList.decode(
                      payload.position(payload.position() + RecordDescriptor.PREFIX_BYTES))
                  .segments()
                  .size());
      default -> new FoundRecord.Content.Stored(RecordDecoder.decode(payload));
    };
  }

  private static FoundRecord.Content synced(ByteBuffer payload) throws MalformedRecordException {
    if (payload.remaining() != RecordDescriptor.PREFIX_BYTES + Long.BYTES) {
      throw new MalformedRecordException("a sync mark of " + payload.remaining() + " bytes");
    }
    return new FoundRecord.Content.Synced(
        payload.getLong(payload.position() + RecordDescriptor.PREFIX_BYTES));
  }
}
