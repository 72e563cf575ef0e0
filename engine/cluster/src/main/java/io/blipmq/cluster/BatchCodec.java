package io.blipmq.cluster;

import io.blipmq.core.port.LogRecord;
import io.blipmq.journal.format.MalformedRecordException;
import io.blipmq.journal.format.NewerRecordException;
import io.blipmq.journal.format.RecordCodec;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes and decodes Raft entries. Little-endian.
 *
 * <pre>
 *   0        1               9               17          21
 *   +--------+---------------+---------------+-----------+--------------------------------+
 *   | format |     term      |    number     |   count   | records, see RecordCodec       |
 *   +--------+---------------+---------------+-----------+--------------------------------+
 * </pre>
 *
 * <p>One thread calls {@link #encode}; any thread may call the other methods.
 */
final class BatchCodec {
  static final int HEADER_BYTES = 1 + 2 * Long.BYTES + Integer.BYTES;
  private static final byte FORMAT = 1;

  private final RecordCodec records = new RecordCodec();

  /** Encodes a batch whose records take {@code bytes} bytes. */
  ByteBuffer encode(Batch batch, int bytes) {
    ByteBuffer entry =
        ByteBuffer.allocate(HEADER_BYTES + bytes)
            .order(ByteOrder.LITTLE_ENDIAN)
            .put(FORMAT)
            .putLong(batch.term())
            .putLong(batch.number())
            .putInt(batch.records().size());
    batch.records().forEach(record -> records.encode(record, entry));
    return entry.flip();
  }

  /** Returns whether an entry has this term and batch number, without decoding its records. */
  static boolean isOf(ByteBuffer entry, long term, long number) {
    ByteBuffer source = entry.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    return source.remaining() >= HEADER_BYTES
        && source.get() == FORMAT
        && source.getLong() == term
        && source.getLong() == number;
  }

  /**
   * Decodes an entry.
   *
   * @throws NewerRecordException if only a newer release can read it
   */
  static Batch decode(ByteBuffer entry) throws MalformedRecordException, NewerRecordException {
    ByteBuffer source = entry.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    if (source.remaining() < HEADER_BYTES) {
      throw new MalformedRecordException("an entry has only " + source.remaining() + " bytes");
    }
    byte format = source.get();
    if (format != FORMAT) {
      throw new NewerRecordException("an entry of format " + format);
    }
    long term = source.getLong();
    long number = source.getLong();
    int count = source.getInt();
    List<LogRecord> records = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      records.add(RecordCodec.decode(source));
    }
    if (source.hasRemaining()) {
      throw new MalformedRecordException(
          source.remaining() + " extra bytes after the " + count + " records of an entry");
    }
    return new Batch(term, number, records);
  }
}
