package io.blipmq.core.port;

import java.util.function.IntPredicate;

/**
 * Converts the <i>serial</i> of a topic or subscription, which is never reused, to the 31-bit
 * number by which records name it. After the last number, the next <i>lap</i> begins at 1. In lap
 * 0, serial and number are equal. Stateless.
 */
public final class Serials {
  /** How many numbers a lap has. */
  public static final long PER_LAP = Integer.MAX_VALUE;

  private Serials() {}

  public static long of(int lap, int number) {
    return lap * PER_LAP + number;
  }

  public static int lap(long serial) {
    // Releases up to 1.2.0 gave a group a negative number once they had run out.
    return (int) (Math.max(0, serial - 1) / PER_LAP);
  }

  public static int number(long serial) {
    return (int) (serial - lap(serial) * PER_LAP);
  }

  /** Returns the next free number, for a counter whose numbers are never stored. */
  public static int nextNumber(int last, IntPredicate isInUse) {
    return number(next(last, isInUse));
  }

  /** Returns the next serial whose number is free. */
  public static long next(long last, IntPredicate isInUse) {
    long next = last + 1;
    while (isInUse.test(number(next))) {
      next++;
    }
    return next;
  }
}
