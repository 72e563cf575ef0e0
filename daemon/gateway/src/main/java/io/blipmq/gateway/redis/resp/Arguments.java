package io.blipmq.gateway.redis.resp;

import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * A request: the command's name at index 0, and its arguments. Immutable; the arrays may become
 * payloads without a copy.
 */
public final class Arguments {
  /** The memory that an argument takes in addition to its bytes. */
  static final int OVERHEAD_BYTES = 24;

  private static final int MAX_SHOWN_BYTES = 128;

  private final byte[][] values;
  private final long memoryBytes;

  Arguments(byte[][] values, long memoryBytes) {
    this.values = values;
    this.memoryBytes = memoryBytes;
  }

  /** Returns the arguments of a command that the broker runs for a client; they are not counted. */
  public static Arguments of(byte[]... values) {
    return new Arguments(values, 0);
  }

  /** Returns the number of arguments, counting the command's name. */
  public int size() {
    return values.length;
  }

  public long memoryBytes() {
    return memoryBytes;
  }

  /**
   * The argument itself, not a copy.
   *
   * @throws RedisError a syntax error, if there are too few; so do all other accessors
   */
  public byte[] bytes(int index) {
    if (index >= values.length) {
      throw RedisError.syntax();
    }
    return values[index];
  }

  /** Decodes an argument as UTF-8, replacing invalid bytes. */
  public String text(int index) {
    return new String(bytes(index), StandardCharsets.UTF_8);
  }

  /** Decodes an argument with one character for each byte, so that nothing is lost. */
  public String latin1(int index) {
    return new String(bytes(index), StandardCharsets.ISO_8859_1);
  }

  /** Returns the beginning of an argument, for an error message. */
  public String shown(int index) {
    byte[] bytes = bytes(index);
    return new String(bytes, 0, Math.min(bytes.length, MAX_SHOWN_BYTES), StandardCharsets.UTF_8);
  }

  /** Returns a command, subcommand or option in lower case. */
  public String word(int index) {
    return shown(index).toLowerCase(Locale.ROOT);
  }

  /** Returns whether an argument equals a word, ignoring case; false if it is missing. */
  public boolean is(int index, String word) {
    return index < values.length
        && values[index].length == word.length()
        && word.equalsIgnoreCase(text(index));
  }

  /**
   * A decimal integer, by Redis's strict rules: no plus, no leading zero.
   *
   * @throws RedisError if it is not one
   */
  public long integer(int index) {
    return integer(index, RedisError.NOT_INTEGER);
  }

  /** Like {@link #integer(int)}, with a custom error text. */
  public long integer(int index, String error) {
    if (!isInteger(index)) {
      throw new RedisError(error);
    }
    return Long.parseLong(shown(index));
  }

  /** Like {@link #integer(int, String)}, and also refuses values below {@code least}. */
  public long atLeast(int index, long least, String error) {
    long value = integer(index, error);
    if (value < least) {
      throw new RedisError(error);
    }
    return value;
  }

  /** Returns whether {@link #integer} accepts an argument. */
  public boolean isInteger(int index) {
    String text = shown(index);
    try {
      return Long.toString(Long.parseLong(text)).equals(text);
    } catch (NumberFormatException e) {
      return false;
    }
  }
}
