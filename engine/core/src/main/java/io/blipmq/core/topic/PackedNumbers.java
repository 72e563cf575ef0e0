package io.blipmq.core.topic;

import java.util.Arrays;
import java.util.LongSummaryStatistics;

/**
 * Numbers that lie close together, each stored as its distance from the smallest, in as few bytes
 * as the largest distance needs. Immutable, with final fields, so any thread can read it.
 */
final class PackedNumbers {
  private final long smallest;
  private final int width;
  private final byte[] distances;

  /** Packs the first {@code count} numbers of an array. */
  PackedNumbers(long[] numbers, int count) {
    LongSummaryStatistics range = Arrays.stream(numbers, 0, count).summaryStatistics();
    smallest = range.getMin();
    width = width(range.getMax() - smallest);
    distances = new byte[count * width];
    for (int i = 0; i < count; i++) {
      write(distances, i * width, width, numbers[i] - smallest);
    }
  }

  long get(int index) {
    return smallest + read(distances, index * width, width);
  }

  /** Returns how many bytes an unsigned number needs; 0 for zero. */
  static int width(long number) {
    return Long.BYTES - Long.numberOfLeadingZeros(number) / Byte.SIZE;
  }

  static void write(byte[] bytes, int at, int width, long number) {
    for (int i = 0; i < width; i++) {
      bytes[at + i] = (byte) (number >>> (i * Byte.SIZE));
    }
  }

  static long read(byte[] bytes, int at, int width) {
    long number = 0;
    for (int i = 0; i < width; i++) {
      number |= (bytes[at + i] & 0xFFL) << (i * Byte.SIZE);
    }
    return number;
  }
}
