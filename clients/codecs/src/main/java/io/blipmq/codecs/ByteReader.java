package io.blipmq.codecs;

import io.blipmq.api.codec.MalformedPayloadException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.CodingErrorAction;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Reads a range of an array, with bounds checks. Not thread-safe. */
final class ByteReader {
  private final byte[] array;
  private int at;
  private int end;

  ByteReader(byte[] array, int start, int length) {
    this.array = array;
    at = start;
    end = start + length;
  }

  int left() {
    return end - at;
  }

  /** Limits reading to the next {@code length} bytes; returns the argument for {@link #widen}. */
  int narrow(int length) {
    int outer = end;
    end = at + checked(length);
    return outer;
  }

  /** Skips the rest of the narrowed range, and restores the outer limit. */
  void widen(int outer) {
    at = end;
    end = outer;
  }

  int next() {
    checked(1);
    return array[at++] & 0xFF;
  }

  /** Reads a big-endian unsigned integer of {@code count} bytes. */
  long next(int count) {
    checked(count);
    long value = 0;
    for (int i = 0; i < count; i++) {
      value = (value << 8) | (array[at++] & 0xFF);
    }
    return value;
  }

  byte[] bytes(int length) {
    checked(length);
    at += length;
    return Arrays.copyOfRange(array, at - length, at);
  }

  String text(int length) {
    checked(length);
    at += length;
    try {
      return StandardCharsets.UTF_8
          .newDecoder()
          .onMalformedInput(CodingErrorAction.REPORT)
          .onUnmappableCharacter(CodingErrorAction.REPORT)
          .decode(ByteBuffer.wrap(array, at - length, length))
          .toString();
    } catch (CharacterCodingException malformed) {
      throw new MalformedPayloadException("a string is not valid UTF-8", malformed);
    }
  }

  long varint() {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int next = next();
      if (shift == 63 && next > 1) {
        break;
      }
      value |= (long) (next & 0x7F) << shift;
      if (next < 0x80) {
        return value;
      }
    }
    throw new MalformedPayloadException("an integer of more than 64 bits");
  }

  long zigzag() {
    long value = varint();
    return (value >>> 1) ^ -(value & 1);
  }

  /** Reads an element count, and checks that at least one byte remains for each element. */
  int count() {
    long count = varint();
    if (count < 0 || count > left()) {
      throw new MalformedPayloadException(
          "a length of "
              + Long.toUnsignedString(count)
              + " exceeds the remaining "
              + byteCount(left()));
    }
    return (int) count;
  }

  private int checked(int length) {
    if (length < 0 || length > left()) {
      throw new MalformedPayloadException(
          byteCount(Integer.toUnsignedLong(length)) + " expected but only " + left() + " left");
    }
    return length;
  }

  private static String byteCount(long count) {
    return count + (count == 1 ? " byte" : " bytes");
  }
}
