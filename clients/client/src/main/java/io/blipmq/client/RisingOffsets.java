package io.blipmq.client;

import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * A set of offsets that are added in rising order, and mostly removed in that order. Not
 * thread-safe.
 */
final class RisingOffsets {
  /** Sorted from {@code head} to {@code tail}. A removed offset stays as its complement. */
  private long[] slots = {};

  private int head;
  private int tail;
  private int size;

  int size() {
    return size;
  }

  /** Returns the lowest offset, or {@code Long.MAX_VALUE} if there is none. */
  long first() {
    return size == 0 ? Long.MAX_VALUE : slots[head];
  }

  /** Adds an offset that is higher than all in the set. */
  void append(long offset) {
    while (tail > head && slots[tail - 1] < 0) {
      tail--;
    }
    if (tail == slots.length) {
      long[] old = slots;
      int end = tail;
      slots = new long[2 * size + 2];
      tail = 0;
      for (int at = head; at < end; at++) {
        if (old[at] >= 0) {
          slots[tail++] = old[at];
        }
      }
      head = 0;
    }
    slots[tail++] = offset;
    size++;
  }

  /** Adds offsets in any order. */
  void addAll(LongStream offsets) {
    slots = LongStream.concat(stream(), offsets).sorted().distinct().toArray();
    head = 0;
    tail = slots.length;
    size = tail;
  }

  boolean contains(long offset) {
    int at = indexFrom(offset);
    return at < tail && slots[at] == offset;
  }

  /** Removes the offsets from {@code from} to before {@code to}; returns how many there were. */
  int remove(long from, long to) {
    int before = size;
    for (int at = indexFrom(from); at < tail && offsetAt(at) < to; at++) {
      if (slots[at] >= 0) {
        slots[at] = ~slots[at];
        size--;
      }
    }
    while (head < tail && slots[head] < 0) {
      head++;
    }
    return before - size;
  }

  LongStream stream() {
    return IntStream.range(head, tail).mapToLong(at -> slots[at]).filter(offset -> offset >= 0);
  }

  private long offsetAt(int index) {
    return slots[index] < 0 ? ~slots[index] : slots[index];
  }

  /** Returns the index of the first slot with this offset or a higher one. */
  private int indexFrom(long offset) {
    int low = head;
    int high = low < tail && offsetAt(low) >= offset ? low : tail;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (offsetAt(middle) < offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
