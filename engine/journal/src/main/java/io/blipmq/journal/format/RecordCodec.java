package io.blipmq.journal.format;

import io.blipmq.core.port.LogRecord;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Encodes records for replication: a sequence in a little-endian buffer, each record as a u32
 * length and the payload that the journal stores. {@link #encode} is not thread-safe; the static
 * methods are.
 */
public final class RecordCodec {
  private final RecordEncoder encoder = new RecordEncoder();

  /** Returns the encoded size of a record. */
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
   * Reads the next record, and advances the buffer's position past it.
   *
   * @throws MalformedRecordException if the bytes are not a record
   * @throws NewerRecordException if only a newer BlipMQ knows the record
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
