package io.blipmq.journal.segment;

import io.blipmq.journal.disk.SegmentFile;
import io.blipmq.journal.format.RecordDescriptor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Objects;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Reads segments through a sliding window. The window grows during sequential reads, shrinks after
 * a jump, and always holds a whole record. It validates records, but does not decode them. Not
 * thread-safe.
 */
public final class SegmentReader {
  private static final int WINDOW_BYTES = 1 << 20;
  private static final int MIN_WINDOW_BYTES = 16 << 10;
  private static final ByteBuffer ZEROS = ByteBuffer.allocate(MIN_WINDOW_BYTES).asReadOnlyBuffer();

  private final CRC32 crc = new CRC32();
  private ByteBuffer window = ByteBuffer.allocateDirect(0);
  private @Nullable SegmentFile file;
  private int step = MIN_WINDOW_BYTES;
  private int firstStep = MIN_WINDOW_BYTES;
  private long size;

  /** The file position at which the window begins. */
  private long base;

  /** Switches to another segment, reusing the window. */
  public SegmentReader on(SegmentFile next) throws IOException {
    return on(next, next.size());
  }

  /** Switches to another segment, and ignores its bytes from {@code end} on. */
  public SegmentReader on(SegmentFile next, long end) {
    file = next;
    size = end;
    base = 0;
    firstStep = MIN_WINDOW_BYTES;
    if (window.capacity() > WINDOW_BYTES) {
      window = ByteBuffer.allocateDirect(0);
    }
    window.limit(0);
    return this;
  }

  /** Reads no further ahead than this after a jump. Sequential reads still widen the window. */
  public void expect(long bytes) {
    firstStep = Math.clamp(bytes, RecordDescriptor.MIN_BYTES, MIN_WINDOW_BYTES);
  }

  public long size() {
    return size;
  }

  /** Returns a buffer whose remaining bytes are the given range; valid until the next call. */
  public ByteBuffer bytes(long position, int length) throws IOException {
    if (position < base || position + length > base + window.limit()) {
      refill(position, length);
    }
    // Use a duplicate, because changing the window's own limit would hide the rest of it.
    ByteBuffer view = window.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    int start = (int) (position - base);
    return view.limit(start + length).position(start);
  }

  /** Returns whether {@link #record} can check a position without reading from the file. */
  public boolean holdsRecord(long position) {
    long payloadBytes = base + window.limit() - position - RecordDescriptor.HEADER_BYTES;
    return position >= base
        && payloadBytes >= 0
        && window.getInt((int) (position - base) + RecordDescriptor.LENGTH_OFFSET) <= payloadBytes;
  }

  private void refill(long position, int length) throws IOException {
    long skipped = position - base - window.limit();
    boolean onward =
        window.limit() > 0 && position >= base && skipped <= Math.min(step, MIN_WINDOW_BYTES);
    step = onward ? Math.clamp(2L * step, firstStep, WINDOW_BYTES) : firstStep;
    int wanted = (int) Math.min(size - position, Math.max(step, length));
    if (length > wanted) {
      throw new IOException("%d bytes at %d of a file of %d".formatted(length, position, size));
    }
    if (window.capacity() < wanted) {
      // Allocate the full window at once, so that it does not grow step by step.
      window =
          ByteBuffer.allocateDirect(Math.max(wanted, WINDOW_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
    }
    window.clear().limit(wanted);
    SegmentFile source = Objects.requireNonNull(file);
    while (window.hasRemaining()) {
      if (source.read(window, position + window.position()) < 0) {
        throw new IOException("the file became shorter while it was read");
      }
    }
    base = position;
  }

  /**
   * Returns the size of the record at a position, including its header; 0 unless it is valid and
   * its id is in the given range.
   */
  public int record(long position, long minId, long maxId) throws IOException {
    if (position + RecordDescriptor.MIN_BYTES > size) {
      return 0;
    }
    ByteBuffer header = bytes(position, RecordDescriptor.HEADER_BYTES);
    int start = header.position();
    long id = header.getLong(start);
    int length = header.getInt(start + RecordDescriptor.LENGTH_OFFSET);
    if (id < minId
        || id > maxId
        || length < RecordDescriptor.PREFIX_BYTES
        || length > size - position - RecordDescriptor.HEADER_BYTES
        || length > RecordDescriptor.MAX_PAYLOAD_BYTES) {
      return 0;
    }
    int bytes = RecordDescriptor.HEADER_BYTES + length;
    ByteBuffer record = bytes(position, bytes);
    int at = record.position();
    int expected = record.getInt(at + RecordDescriptor.CRC_OFFSET);
    return RecordDescriptor.checksum(record, at, at + bytes, crc) == expected ? bytes : 0;
  }

  /** Returns the id of the record at a position. */
  public long id(long position) throws IOException {
    ByteBuffer header = bytes(position, Long.BYTES);
    return header.getLong(header.position());
  }

  /**
   * Searches from a position for a valid record with at least the given id; returns its position,
   * or −1.
   */
  public long find(long from, long minId) throws IOException {
    return find(from, minId, maxId(minId, from));
  }

  /** Like {@link #find}, for an id that may belong to any earlier position of the segment. */
  public long findInSegment(long from, long minId) throws IOException {
    return find(from, minId, maxId(minId, 0));
  }

  private long find(long from, long minId, long maxId) throws IOException {
    for (long at = from; at + RecordDescriptor.MIN_BYTES <= size; at++) {
      long id = id(at);
      if (id == 0) {
        // No record has the id 0, so the next one has a byte of its id after these zeros.
        at = zerosEnd(at) - Long.BYTES;
      } else if (id >= minId && id <= maxId && record(at, minId, maxId) > 0) {
        return at;
      }
    }
    return -1;
  }

  /** Returns the position of the first non-zero byte from a position on, or the end. */
  private long zerosEnd(long from) throws IOException {
    long at = from;
    while (at < size) {
      int length = (int) Math.min(MIN_WINDOW_BYTES, size - at);
      int zeros = bytes(at, length).mismatch(ZEROS.slice(0, length));
      if (zeros >= 0) {
        return at + zeros;
      }
      at += length;
    }
    return size;
  }

  /**
   * Finds the record after a damaged one: by the damaged record's length if that leads to the next
   * id, and otherwise by searching. Returns −1 if there is none.
   */
  long findBehind(long damaged, long damagedId) throws IOException {
    if (damaged + RecordDescriptor.HEADER_BYTES <= size) {
      ByteBuffer header = bytes(damaged, RecordDescriptor.HEADER_BYTES);
      int length = header.getInt(header.position() + RecordDescriptor.LENGTH_OFFSET);
      long next = damaged + RecordDescriptor.HEADER_BYTES + length;
      if (length >= RecordDescriptor.PREFIX_BYTES
          && next <= size
          && record(next, damagedId + 1, damagedId + 1) > 0) {
        return next;
      }
    }
    return find(damaged + RecordDescriptor.MIN_BYTES, damagedId + 1);
  }

  /** Returns the highest id that the rest of the file can hold, given the id at a position. */
  long maxId(long id, long position) {
    return id + Math.max(0, size - position) / RecordDescriptor.MIN_BYTES;
  }

  /** Returns the position after the last non-zero byte, but at least {@code from}. */
  public long contentEnd(long from) throws IOException {
    long end = from;
    for (long at = from; at < size; ) {
      int length = (int) Math.min(WINDOW_BYTES, size - at);
      ByteBuffer chunk = bytes(at, length);
      int start = chunk.position();
      for (int i = length - 1; i >= 0; i--) {
        if (chunk.get(start + i) != 0) {
          end = at + i + 1;
          break;
        }
      }
      at += length;
    }
    return end;
  }
}
