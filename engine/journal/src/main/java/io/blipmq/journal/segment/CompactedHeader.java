package io.blipmq.journal.segment;

import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32;

/**
 * The header of a compacted segment, which holds the needed messages of one or more adjacent
 * segments under the name of the first. Little-endian; the CRC covers the bytes after it.
 *
 * <pre>
 *   0                   8           12       16                  24        28        32
 *   +-------------------+-----------+--------+-------------------+---------+---------+
 *   | magic "BLIPWAL\0" | version 2 | CRC-32 |   last segment    | records |  bytes  |
 *   +-------------------+-----------+--------+-------------------+---------+---------+
 * </pre>
 *
 * <p>Its records are numbered from the segment's name on. A batch can become several records, so
 * their ids mean nothing outside the file, and may overlap those of later segments.
 *
 * @param lastSegment the last segment that it replaces
 * @param records the number of its records
 * @param bytes the lowest 32 bits of the file's size
 */
public record CompactedHeader(long lastSegment, int records, int bytes) {
  private static final int CRC_OFFSET = 12;
  private static final int COVERED_OFFSET = 16;

  /** Returns the header's bytes, ready to be written. */
  public ByteBuffer encode() {
    ByteBuffer header =
        ByteBuffer.allocate(SegmentDescriptor.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    SegmentDescriptor.putHeader(header);
    header.position(COVERED_OFFSET).putLong(lastSegment).putInt(records).putInt(bytes);
    var crc = new CRC32();
    crc.update(header.position(COVERED_OFFSET));
    return header
        .putInt(SegmentDescriptor.VERSION_OFFSET, SegmentDescriptor.COMPACTED_VERSION)
        .putInt(CRC_OFFSET, (int) crc.getValue())
        .rewind();
  }

  /** Decodes the buffer's remaining bytes; empty unless they are such a header, and intact. */
  static Optional<CompactedHeader> decode(ByteBuffer source) {
    int at = source.position() + COVERED_OFFSET;
    var header =
        new CompactedHeader(
            source.getLong(at),
            source.getInt(at + Long.BYTES),
            source.getInt(at + Long.BYTES + Integer.BYTES));
    return header.encode().equals(source) ? Optional.of(header) : Optional.empty();
  }

  /**
   * Reads a segment's header; empty if the segment is not compacted. If the header is damaged, the
   * first valid publish decides, and the result describes the file as it is now.
   */
  public static Optional<CompactedHeader> read(Disk disk, long segment) throws IOException {
    try (SegmentFile file = disk.open(SegmentDescriptor.name(segment))) {
      ByteBuffer bytes =
          ByteBuffer.allocate(SegmentDescriptor.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      if (file.read(bytes, 0) < bytes.capacity() || SegmentDescriptor.isHeader(bytes.flip())) {
        return Optional.empty();
      }
      Optional<CompactedHeader> header = decode(bytes);
      return header.isPresent() ? header : infer(new SegmentReader().on(file), segment);
    }
  }

  private static Optional<CompactedHeader> infer(SegmentReader records, long segment)
      throws IOException {
    var view = new RecordView();
    long at = records.findInSegment(SegmentDescriptor.HEADER_BYTES, segment);
    while (at >= 0) {
      ByteBuffer record = records.bytes(at, records.record(at, segment, Long.MAX_VALUE));
      if (view.on(record) ? view.isPublish() : !RecordDescriptor.isGap(record)) {
        return RecordView.isCopy(record)
            ? Optional.of(new CompactedHeader(segment, 0, (int) records.size()))
            : Optional.empty();
      }
      at = records.findInSegment(at + record.remaining(), segment);
    }
    return Optional.empty();
  }

  /** Returns those of the ascending segments that no compacted segment has replaced. */
  public static List<Long> current(Disk disk, List<Long> segments) throws IOException {
    List<Long> current = new ArrayList<>();
    long replacedThrough = 0;
    for (long id : segments) {
      if (id > replacedThrough) {
        current.add(id);
        replacedThrough = read(disk, id).map(CompactedHeader::lastSegment).orElse(id);
      }
    }
    return current;
  }
}
