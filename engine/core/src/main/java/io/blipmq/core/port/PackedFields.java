package io.blipmq.core.port;

import java.util.Arrays;

/**
 * Copies an object's numbers to a few bytes, or back. One method of the object serves both
 * directions, so they cannot disagree: it assigns {@code field = fields.of(field)} for each field.
 * The bytes never leave memory. One thread.
 */
public final class PackedFields {
  private final boolean reading;
  private byte[] bytes;
  private int at;

  private PackedFields(byte[] bytes, boolean reading) {
    this.bytes = bytes;
    this.reading = reading;
  }

  /** Begins to overwrite an array. {@link #bytes} returns a larger one if it was too small. */
  public static PackedFields writing(byte[] bytes) {
    return new PackedFields(bytes, false);
  }

  public static PackedFields reading(byte[] bytes) {
    return new PackedFields(bytes, true);
  }

  public byte[] bytes() {
    return bytes;
  }

  /** Writes a value and returns it, or ignores it and returns the one that was written. */
  public long of(long value) {
    if (reading) {
      byte first = bytes[at];
      if (first >= 0) {
        at++;
        return first;
      }
      return read();
    }
    if ((value & ~0x7FL) == 0 && at < bytes.length) {
      bytes[at++] = (byte) value;
      return value;
    }
    return write(value);
  }

  private long write(long value) {
    if (bytes.length - at < Varints.MAX_BYTES) {
      bytes = Arrays.copyOf(bytes, bytes.length + 2 * Varints.MAX_BYTES);
    }
    long rest = value;
    for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
      bytes[at++] = (byte) (rest | 0x80);
    }
    bytes[at++] = (byte) rest;
    return value;
  }

  public int of(int value) {
    return (int) of((long) value);
  }

  public boolean of(boolean value) {
    return of(value ? 1L : 0L) != 0;
  }

  private long read() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[at++];
      value |= (next & 0x7FL) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }
}
