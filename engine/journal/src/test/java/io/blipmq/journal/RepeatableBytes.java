package io.blipmq.journal;

import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32;

/**
 * Blanks what differs between two runs in the bytes of a journal. A table entry without a creation
 * time of its own gets one from the real clock, and its record's checksum covers that. An epoch is
 * a random number that no seed decides.
 */
final class RepeatableBytes {
  private static final int LENGTH_AT = 8;
  private static final int CHECKSUM_AT = 12;
  private static final int HEADER_BYTES = 16;

  /** The record that lists segments with the checksums of their first records. */
  private static final byte SEGMENTS_TYPE = 24;

  private RepeatableBytes() {}

  /**
   * Returns the whole records in their places, without their checksums and without real times since
   * a start. The rest is zeros, because it can hold the checksum of a torn record.
   */
  static byte[] of(byte[] written, long startMillis) {
    ByteBuffer original = ByteBuffer.wrap(written).order(ByteOrder.LITTLE_ENDIAN);
    ByteBuffer copy = ByteBuffer.allocate(written.length);
    long now = System.currentTimeMillis();
    for (int at = 0; at + Long.BYTES <= written.length; at++) {
      if (isRecord(original, at) && isRepeatable(original, at)) {
        copy.put(at, written, at, HEADER_BYTES + original.getInt(at + LENGTH_AT));
        copy.putInt(at + CHECKSUM_AT, 0);
      }
      if (original.getLong(at) >= startMillis && original.getLong(at) <= now) {
        copy.putLong(at, 0);
      }
    }
    return copy.array();
  }

  private static boolean isRepeatable(ByteBuffer bytes, int at) {
    ByteBuffer payload = bytes.slice(at + HEADER_BYTES, bytes.getInt(at + LENGTH_AT));
    String text = StandardCharsets.ISO_8859_1.decode(payload).toString();
    return payload.get(0) != SEGMENTS_TYPE && !text.contains(LogRecord.TablePut.EPOCHS);
  }

  private static boolean isRecord(ByteBuffer bytes, int at) {
    int room = bytes.limit() - at - HEADER_BYTES;
    int length = room > 0 ? bytes.getInt(at + LENGTH_AT) : 0;
    if (length <= 0 || length > room) {
      return false;
    }
    var crc = new CRC32();
    crc.update(bytes.slice(at, CHECKSUM_AT));
    crc.update(bytes.slice(at + HEADER_BYTES, length));
    return (int) crc.getValue() == bytes.getInt(at + CHECKSUM_AT);
  }
}
