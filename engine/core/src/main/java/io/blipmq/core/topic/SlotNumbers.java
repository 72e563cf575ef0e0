package io.blipmq.core.topic;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The arrival numbers of a chunk's slots: four bytes each while they lie close above the first, and
 * otherwise eight. Written under the partition's lock. The fields are final, so a reader that finds
 * a widened copy also finds the earlier numbers in it.
 */
final class SlotNumbers {
  private static final int[] NO_DISTANCES = {};

  /** Shared by the chunks that have a number only in their first slot, as a new topic's has. */
  private static final int[] ONLY_FIRST = {1};

  /** Each distance is from this number; 0 stands for the number 0. */
  private final long base;

  private final int[] distances;
  private final long @Nullable [] wide;

  /** Creates the numbers of a chunk, of which only one slot has a number. It must not be 0. */
  static SlotNumbers of(int slots, int slot, long number) {
    return slot == 0
        ? new SlotNumbers(number - 1, ONLY_FIRST)
        : new SlotNumbers(number - 1, new int[slots]).with(slots, slot, number);
  }

  private SlotNumbers(long base, int[] distances) {
    this.base = base;
    this.distances = distances;
    this.wide = null;
  }

  private SlotNumbers(long[] wide) {
    this.base = 0;
    this.distances = NO_DISTANCES;
    this.wide = wide;
  }

  long get(int slot) {
    if (wide != null) {
      return wide[slot];
    }
    return slot >= distances.length || distances[slot] == 0 ? 0 : base + distances[slot];
  }

  /** Sets the number of one of so many slots; returns this object, or the one that replaces it. */
  @SuppressWarnings("ReferenceEquality") // only the shared array must not be written
  SlotNumbers with(int slots, int slot, long number) {
    if (distances == ONLY_FIRST) {
      return new SlotNumbers(base, Arrays.copyOf(ONLY_FIRST, slots)).with(slots, slot, number);
    }
    long distance = number - base;
    if (wide != null) {
      wide[slot] = number;
    } else if (number == 0) {
      distances[slot] = 0;
    } else if (distance > 0 && distance <= Integer.MAX_VALUE) {
      distances[slot] = (int) distance;
    } else {
      return new SlotNumbers(toArray(slots)).with(slots, slot, number);
    }
    return this;
  }

  /** Returns the numbers of the first slots. */
  long[] toArray(int slots) {
    long[] numbers = new long[slots];
    for (int slot = 0; slot < slots; slot++) {
      numbers[slot] = get(slot);
    }
    return numbers;
  }
}
