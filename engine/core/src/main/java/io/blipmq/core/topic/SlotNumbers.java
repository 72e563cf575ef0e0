package io.blipmq.core.topic;

import org.jspecify.annotations.Nullable;

/**
 * The arrival numbers of a chunk's slots: four bytes each while they lie close above the first, and
 * otherwise eight. Written under the partition's lock. The fields are final, so a reader that finds
 * a widened copy also finds the earlier numbers in it.
 */
final class SlotNumbers {
  private static final int[] NO_DISTANCES = {};

  /** Each distance is from this number; 0 stands for the number 0. */
  private final long base;

  private final int[] distances;
  private final long @Nullable [] wide;

  SlotNumbers(int slots, long first) {
    this.base = first - 1;
    this.distances = new int[slots];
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
    return distances[slot] == 0 ? 0 : base + distances[slot];
  }

  /** Sets a slot's number; returns this object, or the one that replaces it. */
  SlotNumbers with(int slot, long number) {
    long distance = number - base;
    if (wide != null) {
      wide[slot] = number;
    } else if (number == 0) {
      distances[slot] = 0;
    } else if (distance > 0 && distance <= Integer.MAX_VALUE) {
      distances[slot] = (int) distance;
    } else {
      return new SlotNumbers(toArray(distances.length)).with(slot, number);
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
