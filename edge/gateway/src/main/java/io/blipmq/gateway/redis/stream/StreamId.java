package io.blipmq.gateway.redis.stream;

import io.blipmq.gateway.redis.resp.Arguments;
import io.blipmq.gateway.redis.resp.RedisError;
import org.jspecify.annotations.Nullable;

/**
 * The ID of an entry, or a bound of a range: two unsigned numbers. In the ID of an entry, the
 * sequence is the message's offset.
 */
record StreamId(long millis, long sequence) implements Comparable<StreamId> {
  static final StreamId MIN = new StreamId(0, 0);
  static final StreamId MAX = new StreamId(-1, -1);

  /** Parses an argument that must be an ID; a missing sequence is 0. */
  static StreamId parse(Arguments args, int index) {
    return orInvalid(parseOrNull(args.shown(index), 0));
  }

  /** The first ID of a range, from an argument that may also be {@code -}, {@code +} or (ID. */
  static StreamId parseStart(Arguments args, int index) {
    String text = args.shown(index);
    StreamId id = bound(text, 0);
    if (isExclusive(text) && id.equals(MAX)) {
      throw new RedisError("ERR invalid start ID for the interval");
    }
    return isExclusive(text) ? id.next() : id;
  }

  /** The last ID of a range. */
  static StreamId parseEnd(Arguments args, int index) {
    String text = args.shown(index);
    StreamId id = bound(text, -1);
    if (isExclusive(text) && id.equals(MIN)) {
      throw new RedisError("ERR invalid end ID for the interval");
    }
    return isExclusive(text)
        ? new StreamId(id.sequence == 0 ? id.millis - 1 : id.millis, id.sequence - 1)
        : id;
  }

  private static boolean isExclusive(String text) {
    return text.startsWith("(");
  }

  private static StreamId bound(String text, long missingSequence) {
    return switch (text) {
      case "-" -> MIN;
      case "+" -> MAX;
      default -> orInvalid(parseOrNull(text.substring(isExclusive(text) ? 1 : 0), missingSequence));
    };
  }

  static @Nullable StreamId parseOrNull(String text, long missingSequence) {
    int dash = text.indexOf('-');
    try {
      return dash < 0
          ? new StreamId(Long.parseUnsignedLong(text), missingSequence)
          : new StreamId(
              Long.parseUnsignedLong(text, 0, dash, 10),
              Long.parseUnsignedLong(text, dash + 1, text.length(), 10));
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private static StreamId orInvalid(@Nullable StreamId id) {
    if (id == null) {
      throw new RedisError("ERR Invalid stream ID specified as stream command argument");
    }
    return id;
  }

  /** The next greater ID; the greatest has none, and returns itself. */
  StreamId next() {
    return equals(MAX) ? this : new StreamId(sequence == -1 ? millis + 1 : millis, sequence + 1);
  }

  boolean isAfter(StreamId other) {
    return compareTo(other) > 0;
  }

  @Override
  public int compareTo(StreamId other) {
    int order = Long.compareUnsigned(millis, other.millis);
    return order != 0 ? order : Long.compareUnsigned(sequence, other.sequence);
  }

  @Override
  public String toString() {
    return millis >= 0 && sequence >= 0
        ? millis + "-" + sequence
        : Long.toUnsignedString(millis) + "-" + Long.toUnsignedString(sequence);
  }
}
