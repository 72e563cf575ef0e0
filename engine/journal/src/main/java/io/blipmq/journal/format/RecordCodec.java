package io.blipmq.journal.format;

import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Records one behind the other in a little-endian buffer, each as the journal stores it, behind its
 * length as u32: for a log that passes them on. {@link #encode} by one thread, the rest by any.
 */
public final class RecordCodec {
  private final RecordEncoder encoder = new RecordEncoder();

  /** What a record takes in the buffer, in bytes. */
  public static long bytes(LogRecord record) {
    return Integer.BYTES + RecordEncoder.bytes(record);
  }

  /** Appends a record to a buffer that has room for it. */
  public void encode(LogRecord record, ByteBuffer target) {
    check(target);
    int start = target.position();
    encoder.encode(record, target.putInt(0));
    target.putInt(start, target.position() - start - Integer.BYTES);
  }

  /**
   * Reads the next record; the buffer's position is behind it then.
   *
   * @throws MalformedRecordException if the bytes are no record
   * @throws NewerRecordException if it is one that only a newer BlipMQ knows
   */
  public static LogRecord decode(ByteBuffer source)
      throws MalformedRecordException, NewerRecordException {
    check(source);
    int length = source.remaining() < Integer.BYTES ? -1 : source.getInt();
    if (length < 0 || length > source.remaining()) {
      throw new MalformedRecordException(
          "a record of " + length + " bytes where " + source.remaining() + " are left");
    }
    int limit = source.limit();
    source.limit(source.position() + length);
    try {
      return RecordDecoder.decode(source);
    } finally {
      source.limit(limit);
    }
  }

  private static void check(ByteBuffer buffer) {
    if (buffer.order() != ByteOrder.LITTLE_ENDIAN) {
      throw new IllegalArgumentException("records are little-endian; set the buffer's order");
    }
  }
}
