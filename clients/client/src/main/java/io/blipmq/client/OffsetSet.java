package io.blipmq.client;

import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * A set of offsets without boxing: a hash table with open addressing, at most half full. Not
 * thread-safe; its owner's lock guards it.
 */
final class OffsetSet {
  private static final long FREE = -1;
  private static final int FIRST_SLOTS = 4;

  /** Shared by the empty sets, because a subscriber of a pattern has one for each topic. */
  private static final long[] NO_SLOTS = filled(2);

  private long[] slots = NO_SLOTS;
  private int size;

  int size() {
    return size;
  }

  /** Adds a non-negative offset; returns false if it was present. */
  boolean add(long offset) {
    if (slots.length < FIRST_SLOTS) {
      slots = filled(FIRST_SLOTS);
    }
    int at = slotOf(offset);
    if (slots[at] == offset) {
      return false;
    }
    slots[at] = offset;
    size++;
    if (2 * size > slots.length) {
      grow();
    }
    return true;
  }

  boolean contains(long offset) {
    return slots[slotOf(offset)] == offset;
  }

  /** Returns the offsets in rising order. */
  LongStream sorted() {
    return LongStream.of(slots).filter(offset -> offset != FREE).sorted();
  }

  /** Removes an offset; returns false if it was absent. */
  boolean remove(long offset) {
    int at = slotOf(offset);
    if (slots[at] != offset) {
      return false;
    }
    size--;
    if (size == 0 && slots.length == FIRST_SLOTS) {
      slots = NO_SLOTS;
    } else {
      closeGap(at);
    }
    return true;
  }

  /** Removes every offset up to and including {@code last}; returns how many there were. */
  int removeThrough(long last) {
    long[] old = slots;
    int before = size;
    slots = filled(old.length);
    size = 0;
    for (long offset : old) {
      if (offset > last) {
        slots[slotOf(offset)] = offset;
        size++;
      }
    }
    return before - size;
  }

  /** Backward-shift deletion: moves later entries into the gap, closer to their home slots. */
  private void closeGap(int free) {
    int mask = slots.length - 1;
    int gap = free;
    int at = free;
    while (true) {
      at = (at + 1) & mask;
      long offset = slots[at];
      if (offset == FREE) {
        slots[gap] = FREE;
        return;
      }
      int home = home(offset);
      if (((at - home) & mask) >= ((at - gap) & mask)) {
        slots[gap] = offset;
        gap = at;
      }
    }
  }

  private int slotOf(long offset) {
    int mask = slots.length - 1;
    int at = home(offset);
    while (slots[at] != offset && slots[at] != FREE) {
      at = (at + 1) & mask;
    }
    return at;
  }

  /**
   * Fibonacci hashing. Offsets are mostly consecutive, and must not fill consecutive slots, because
   * a removal scans all entries up to the next free slot.
   */
  private int home(long offset) {
    return (int)
        ((offset * 0x9E37_79B9_7F4A_7C15L) >>> Long.numberOfLeadingZeros(slots.length - 1));
  }

  private void grow() {
    long[] old = slots;
    slots = filled(2 * old.length);
    for (long offset : old) {
      if (offset != FREE) {
        slots[slotOf(offset)] = offset;
      }
    }
  }

  private static long[] filled(int length) {
    long[] slots = new long[length];
    Arrays.fill(slots, FREE);
    return slots;
  }
}
