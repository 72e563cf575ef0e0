package io.blipmq.bench;

import java.util.Map;
import java.util.TreeMap;

/**
 * The message numbers that a subscriber has skipped, which tell a late message from a duplicate.
 * Remembers up to {@value #MAX_GAPS} gaps; a message that fills a later one counts as a duplicate.
 * One thread.
 */
final class Gaps {
  private static final int MAX_GAPS = 65_536;

  /** Maps a gap's first position to its exclusive end. The high bits hold the stream. */
  private final TreeMap<Long, Long> gaps = new TreeMap<>();

  /**
   * Records that the numbers from {@code from} up to, but not including, {@code to} are missing.
   */
  void add(int stream, long from, long to) {
    put(position(stream, from), position(stream, to));
  }

  /** Removes a number from its gap; returns false if it was not missing. */
  boolean fill(int stream, long number) {
    long position = position(stream, number);
    Map.Entry<Long, Long> gap = gaps.floorEntry(position);
    if (gap == null || gap.getValue() <= position) {
      return false;
    }
    gaps.remove(gap.getKey());
    put(gap.getKey(), position);
    put(position + 1, gap.getValue());
    return true;
  }

  private void put(long from, long to) {
    if (from < to && gaps.size() < MAX_GAPS) {
      gaps.put(from, to);
    }
  }

  private static long position(int stream, long number) {
    return (long) stream << LoadPublisher.NUMBER_BITS | number;
  }
}
