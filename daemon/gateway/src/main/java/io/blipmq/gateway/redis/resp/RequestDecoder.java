package io.blipmq.gateway.redis.resp;

import io.blipmq.api.ErrorCode;
import io.blipmq.gateway.connection.ProtocolViolation;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Decodes requests, however their bytes are split. A request is a flat array of bulk strings, so
 * nothing nests. Inline commands are refused, because a web page could send them. The exception is
 * PING as the first line, which health checks send. One thread.
 *
 * <p>Memory grows with the bytes that have arrived, never with a length that was only announced.
 */
public final class RequestDecoder {
  /** Redis's own limits. A request beyond them ends the connection; a smaller one is skipped. */
  private static final int MAX_BULK_BYTES = 512 << 20;

  private static final int MAX_ARGUMENTS = 1 << 20;

  private static final int MAX_DIGITS = 10;
  private static final int FIRST_ARGUMENTS = 16;
  private static final byte[] PING = {'P', 'I', 'N', 'G'};
  private static final byte[] EMPTY = {};
  private static final byte[][] NONE = {};

  private enum State {
    FIRST_LINE,
    BETWEEN,
    BULK,
    DIGITS,
    LINE_FEED,
    VALUE,
    VALUE_RETURN,
    VALUE_FEED
  }

  private int maxValueBytes;
  private long maxRequestBytes;

  private State state = State.FIRST_LINE;

  /** How many letters of an inline PING have arrived. */
  private int pingLetters;

  private long number;
  private int digits;

  /** The arguments of the current request; 0 until its first line is complete. */
  private int count;

  private int index;
  private byte[][] values = NONE;
  private byte[] value = EMPTY;
  private int length;
  private int filled;
  private long requestBytes;
  private boolean skipping;

  public RequestDecoder(int maxValueBytes, long maxRequestBytes) {
    limit(maxValueBytes, maxRequestBytes);
  }

  /** Sets the limits for one argument, and for the memory of all of them. */
  public void limit(int valueBytes, long totalBytes) {
    maxValueBytes = valueBytes;
    maxRequestBytes = totalBytes;
  }

  /** Returns the memory held for an incomplete request. */
  public long heldBytes() {
    return skipping ? 0 : requestBytes + value.length;
  }

  /** Returns whether the next byte begins a request, other than the connection's first. */
  public boolean isBetweenRequests() {
    return state == State.BETWEEN;
  }

  /**
   * Takes bytes up to the end of a request.
   *
   * @return null if all bytes are taken and no request is complete
   * @throws RedisError as soon as a request is known to be too large; later calls skip its rest
   * @throws ProtocolViolation if the bytes are not a request; the decoder is useless afterwards
   */
  public @Nullable Arguments next(ByteBuf in) throws ProtocolViolation {
    while (in.isReadable()) {
      if (state == State.VALUE) {
        fill(in);
        continue;
      }
      if ((state == State.BETWEEN || state == State.BULK) && takesShortLength(in)) {
        continue;
      }
      // One call serves all states, because the compiler does not inline a copy for each.
      byte next = in.readByte();
      switch (state) {
        case FIRST_LINE -> {
          if (endsInlinePing(next)) {
            return Arguments.of(PING.clone());
          }
        }
        case BETWEEN -> between(next);
        case BULK -> beginNumber('$', next);
        case DIGITS -> digit(next);
        case LINE_FEED -> endNumber(next);
        case VALUE -> throw new AssertionError(state);
        case VALUE_RETURN -> {
          expect('\r', next);
          state = State.VALUE_FEED;
        }
        case VALUE_FEED -> {
          expect('\n', next);
          Arguments complete = endValue();
          if (complete != null) {
            return complete;
          }
        }
      }
    }
    return null;
  }

  /**
   * Takes a whole line with a length of up to five digits, which is the usual case. That is faster
   * than a checked read for each byte. Returns false, and takes nothing, for any other bytes.
   */
  private boolean takesShortLength(ByteBuf in) throws ProtocolViolation {
    long rest = in.readableBytes() < Long.BYTES ? 0 : in.getLongLE(in.readerIndex());
    if ((byte) rest != (state == State.BETWEEN ? '*' : '$')) {
      return false;
    }
    number = 0;
    digits = 0;
    for (rest >>>= Byte.SIZE; (byte) rest >= '0' && (byte) rest <= '9'; rest >>>= Byte.SIZE) {
      number = 10 * number + ((byte) rest - '0');
      digits++;
    }
    if (digits == 0 || (short) rest != ('\r' | ('\n' << Byte.SIZE))) {
      return false;
    }
    in.skipBytes(digits + 3);
    endNumber((byte) '\n');
    return true;
  }

  private boolean endsInlinePing(byte next) throws ProtocolViolation {
    if (pingLetters < PING.length && Character.toUpperCase(next & 0xFF) == PING[pingLetters]) {
      pingLetters++;
    } else if (pingLetters == 0) {
      state = State.BETWEEN;
      between(next);
    } else if (pingLetters < PING.length || (next != '\r' && next != '\n')) {
      throw new ProtocolViolation("the only inline command is PING");
    } else {
      state = State.BETWEEN;
      return true;
    }
    return false;
  }

  /** Handles a byte between requests. {@code redis-cli --pipe} sends an empty line there. */
  private void between(byte next) throws ProtocolViolation {
    if (next != '\r' && next != '\n') {
      beginNumber('*', next);
    }
  }

  private void beginNumber(char type, byte next) throws ProtocolViolation {
    expect(type, next);
    number = 0;
    digits = 0;
    state = State.DIGITS;
  }

  private void digit(byte next) throws ProtocolViolation {
    if (next == '\r' && digits > 0) {
      state = State.LINE_FEED;
      return;
    }
    number = 10 * number + (next - '0');
    if (next < '0'
        || next > '9'
        || ++digits > MAX_DIGITS
        || number > (count == 0 ? MAX_ARGUMENTS : MAX_BULK_BYTES)) {
      throw new ProtocolViolation(count == 0 ? "invalid multibulk length" : "invalid bulk length");
    }
  }

  private void endNumber(byte next) throws ProtocolViolation {
    expect('\n', next);
    if (count == 0) {
      count = (int) number;
      values = new byte[Math.min(count, FIRST_ARGUMENTS)][];
      state = count == 0 ? State.BETWEEN : State.BULK;
      return;
    }
    length = (int) number;
    filled = 0;
    state = length == 0 ? State.VALUE_RETURN : State.VALUE;
    if (!skipping && length > maxValueBytes) {
      throw skip("an argument of " + length + " bytes; the limit is " + maxValueBytes);
    }
    if (!skipping && requestBytes + length + Arguments.OVERHEAD_BYTES > maxRequestBytes) {
      throw skip("a command of more than " + maxRequestBytes + " bytes; send fewer values at once");
    }
  }

  private RedisError skip(String why) {
    skipping = true;
    values = NONE;
    return RedisError.of(ErrorCode.TOO_LARGE, why);
  }

  private void fill(ByteBuf in) {
    int bytes = Math.min(length - filled, in.readableBytes());
    if (skipping) {
      in.skipBytes(bytes);
    } else {
      if (filled + bytes > value.length) {
        value = Arrays.copyOf(value, Math.min(length, 2 * (filled + bytes)));
      }
      in.readBytes(value, filled, bytes);
    }
    filled += bytes;
    if (filled == length) {
      state = State.VALUE_RETURN;
    }
  }

  private @Nullable Arguments endValue() {
    if (!skipping) {
      if (index == values.length) {
        values = Arrays.copyOf(values, Math.min(count, 2 * index));
      }
      values[index] = value;
      requestBytes += length + Arguments.OVERHEAD_BYTES;
      value = EMPTY;
    }
    if (++index < count) {
      state = State.BULK;
      return null;
    }
    Arguments complete = skipping ? null : new Arguments(values, requestBytes);
    state = State.BETWEEN;
    values = NONE;
    count = 0;
    index = 0;
    requestBytes = 0;
    skipping = false;
    return complete;
  }

  private static void expect(char wanted, byte got) throws ProtocolViolation {
    if (got != wanted) {
      throw new ProtocolViolation("expected '" + shown(wanted) + "', got '" + shown(got) + "'");
    }
  }

  private static String shown(int b) {
    return b >= ' ' && b < 0x7F ? Character.toString(b) : "\\x%02x".formatted(b & 0xFF);
  }
}
