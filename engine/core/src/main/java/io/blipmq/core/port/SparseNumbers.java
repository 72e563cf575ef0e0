package io.blipmq.core.port;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Packs a sequence of numbers, of which most are zero or small, into few bytes. For memory only:
 * the format is never stored. One thread.
 *
 * <p>Each eight numbers begin with a byte whose bits tell which of them are not zero. Those follow
 * as {@link Varints}. Zeros at the end take no room.
 */
public final class SparseNumbers {
  private ByteBuffer buffer = ByteBuffer.allocate(48);
  private int count;
  private int maskAt;

  /** The end of the last number that is not zero. */
  private int end;

  /** Creates an empty sequence. */
  public SparseNumbers() {}

  public void add(long value) {
    if (buffer.remaining() <= Varints.MAX_BYTES) {
      buffer = ByteBuffer.allocate(2 * buffer.capacity()).put(buffer.flip());
    }
    int bit = count++ % Byte.SIZE;
    if (bit == 0) {
      maskAt = buffer.position();
      buffer.put((byte) 0);
    }
    if (value != 0) {
      buffer.put(maskAt, (byte) (buffer.get(maskAt) | 1 << bit));
      Varints.put(buffer, value);
      end = buffer.position();
    }
  }

  public byte[] toBytes() {
    return Arrays.copyOf(buffer.array(), end);
  }

  /** Reads the numbers in the order in which they were added, and then zeros. */
  public static final class Reader {
    private final ByteBuffer source;
    private int count;
    private int mask;

    public Reader(byte[] bytes) {
      this(ByteBuffer.wrap(bytes));
    }

    public Reader(ByteBuffer source) {
      this.source = source;
    }

    public long next() {
      int bit = count++ % Byte.SIZE;
      if (bit == 0) {
        mask = source.hasRemaining() ? source.get() : 0;
      }
      return (mask >> bit & 1) == 0 ? 0 : Varints.get(source);
    }
  }
}
