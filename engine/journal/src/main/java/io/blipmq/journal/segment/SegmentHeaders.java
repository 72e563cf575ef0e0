package io.blipmq.journal.segment;

import io.blipmq.api.BlipException;
import io.blipmq.journal.disk.Disk;
import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import io.blipmq.journal.format.SegmentDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Reads the start of a segment, which startup checks even for segments that it does not replay. */
public final class SegmentHeaders {
  private SegmentHeaders() {}

  /**
   * Checks a segment's format version, and returns its size.
   *
   * @throws BlipException.StorageFailed if a newer BlipMQ wrote it
   */
  public static long check(Disk disk, long id) throws IOException {
    String name = SegmentDescriptor.name(id);
    try (SegmentFile file = disk.open(name)) {
      ByteBuffer header =
          ByteBuffer.allocate(SegmentDescriptor.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
      if (file.read(header, 0) == SegmentDescriptor.HEADER_BYTES) {
        int version = SegmentDescriptor.version(header.flip());
        if (Integer.compareUnsigned(version, SegmentDescriptor.COMPACTED_VERSION) > 0
            && !hasFlippedVersion(header, version)) {
          throw new BlipException.StorageFailed(
              "segment %s of %s has version %s, and this BlipMQ reads up to %d; use a newer BlipMQ"
                  .formatted(
                      name,
                      disk.place(),
                      Integer.toUnsignedString(version),
                      SegmentDescriptor.COMPACTED_VERSION));
        }
      }
      return file.size();
    }
  }

  /**
   * Returns whether a header is valid except for one bit of its version. No checksum covers the
   * version, so the header of a later version must differ in more than that.
   */
  private static boolean hasFlippedVersion(ByteBuffer header, int version) {
    for (int known = 1; known <= SegmentDescriptor.COMPACTED_VERSION; known++) {
      header.putInt(SegmentDescriptor.VERSION_OFFSET, known);
      if (Integer.bitCount(version ^ known) == 1 && isValid(header)) {
        return true;
      }
    }
    return false;
  }

  /** Returns the stored checksum of a segment's first record; 0 if there is no record. */
  static int checksum(Disk disk, long id) throws IOException {
    ByteBuffer header =
        ByteBuffer.allocate(RecordDescriptor.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
      return file.read(header, SegmentDescriptor.HEADER_BYTES) == RecordDescriptor.HEADER_BYTES
          ? header.getInt(RecordDescriptor.CRC_OFFSET)
          : 0;
    }
  }

  /** Returns whether a segment has a valid header. */
  public static boolean isThere(SegmentReader segment) throws IOException {
    return segment.size() >= SegmentDescriptor.HEADER_BYTES
        && isValid(segment.bytes(0, SegmentDescriptor.HEADER_BYTES));
  }

  /** Returns whether a segment's file has a valid header. It reads nothing else. */
  public static boolean isThere(Disk disk, long id) throws IOException {
    ByteBuffer header =
        ByteBuffer.allocate(SegmentDescriptor.HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    try (SegmentFile file = disk.open(SegmentDescriptor.name(id))) {
      return file.read(header, 0) == SegmentDescriptor.HEADER_BYTES && isValid(header.flip());
    }
  }

  private static boolean isValid(ByteBuffer header) {
    return SegmentDescriptor.isHeader(header) || CompactedHeader.decode(header).isPresent();
  }
}
