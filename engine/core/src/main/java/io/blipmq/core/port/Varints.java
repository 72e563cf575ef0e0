package io.blipmq.core.port;

import java.nio.ByteBuffer;

/** Unsigned numbers with seven bits in each byte, lowest first (LEB128). Stateless. */
public final class Varints {
  static final int MAX_BYTES = 10;

  private Varints() {}

  /** Returns the encoded size of a number. */
  public static int bytes(long value) {
    return Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(value | 1), 7);
  }

  public static void put(ByteBuffer target, long value) {
    long rest = value;
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      target.put((byte) (rest | 0x80));
    }
    target.put((byte) rest);
  }

  /** Reads a number; throws {@link ArithmeticException} if it is too long. */
  public static long get(ByteBuffer source) {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE; shift += 7) {
      byte next = source.get();
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new ArithmeticException("a number is longer than " + MAX_BYTES + " bytes");
  }
}
