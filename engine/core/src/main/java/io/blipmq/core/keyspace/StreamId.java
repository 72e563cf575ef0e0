package io.blipmq.core.keyspace;

import org.jspecify.annotations.Nullable;

/**
 * The ID of an entry, or a bound of a range: two unsigned numbers. In the ID of an entry, the
 * sequence is the message's offset.
 */
public record StreamId(long millis, long sequence) implements Comparable<StreamId> {
  public static final StreamId MIN = new StreamId(0, 0);
  public static final StreamId MAX = new StreamId(-1, -1);

  /** Parses the form that {@link #toString} returns, or only its time; null for other text. */
  public static @Nullable StreamId parseOrNull(String text, long missingSequence) {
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

  /** The next greater ID; the greatest has none, and returns itself. */
  public StreamId next() {
    return equals(MAX) ? this : new StreamId(sequence == -1 ? millis + 1 : millis, sequence + 1);
  }

  public boolean isAfter(StreamId other) {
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
