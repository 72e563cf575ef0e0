package io.blipmq.gateway.jsonlines;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Splits a stream of bytes into lines. It buffers at most one incomplete line, and discards a line
 * that exceeds the limit. Used by one thread.
 */
final class LineSplitter {
  private static final byte[] NOTHING = {};
  private static final char REPLACEMENT = '\uFFFD';

  private final int most;
  private byte[] begun = NOTHING;
  private int length;
  private boolean skipping;
  private String line = "";

  /** Creates a splitter for lines of up to this many bytes. */
  LineSplitter(int most) {
    this.most = most;
  }

  /** The result of {@link #next}. */
  enum Found {
    /** All bytes were consumed, and the line is incomplete. */
    NOTHING,
    LINE,
    NOT_UTF8,
    /** A line is too long; its remainder will be skipped. */
    TOO_LONG
  }

  /** Returns how many bytes of an incomplete line are buffered. */
  int heldBytes() {
    return begun.length;
  }

  /** Consumes bytes up to the end of a line, or all bytes if no line ends in them. */
  Found next(ByteBuf in) {
    int start = in.readerIndex();
    int end = in.indexOf(start, in.writerIndex(), (byte) '\n');
    int bytes = (end < 0 ? in.writerIndex() : end) - start;
    if (skipping) {
      in.readerIndex(end < 0 ? in.writerIndex() : end + 1);
      skipping = end < 0;
      return Found.NOTHING;
    }
    if ((long) length + bytes > most) {
      in.readerIndex(end < 0 ? in.writerIndex() : end + 1);
      skipping = end < 0;
      forget();
      return Found.TOO_LONG;
    }
    if (end < 0) {
      keep(in, bytes);
      return Found.NOTHING;
    }
    if (length == 0) {
      byte[] whole = ByteBufUtil.getBytes(in, start, bytes);
      in.readerIndex(end + 1);
      return decode(whole, bytes);
    }
    keep(in, bytes);
    in.readerIndex(end + 1);
    byte[] whole = begun;
    int wholeLength = length;
    forget();
    return decode(whole, wholeLength);
  }

  /** Returns the line that was found, without its terminator. */
  String line() {
    return line;
  }

  private void keep(ByteBuf in, int bytes) {
    if (begun.length < length + bytes) {
      begun = Arrays.copyOf(begun, Math.min(most, Math.max(2 * begun.length, length + bytes)));
    }
    in.readBytes(begun, length, bytes);
    length += bytes;
  }

  private void forget() {
    begun = NOTHING;
    length = 0;
  }

  private Found decode(byte[] bytes, int count) {
    int end = count > 0 && bytes[count - 1] == '\r' ? count - 1 : count;
    String text = new String(bytes, 0, end, StandardCharsets.UTF_8);
    if (text.indexOf(REPLACEMENT) >= 0 && !isUtf8(bytes, end)) {
      return Found.NOT_UTF8;
    }
    line = text;
    return Found.LINE;
  }

  /** Returns whether the bytes are valid UTF-8, so that a U+FFFD in the line was really sent. */
  private static boolean isUtf8(byte[] bytes, int end) {
    try {
      var ignored =
          StandardCharsets.UTF_8.newDecoder().decode(java.nio.ByteBuffer.wrap(bytes, 0, end));
      return true;
    } catch (CharacterCodingException e) {
      return false;
    }
  }
}
