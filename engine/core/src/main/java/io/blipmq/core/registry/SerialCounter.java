package io.blipmq.core.registry;

import io.blipmq.core.port.Serials;
import java.util.function.IntPredicate;

/** Hands out the {@link Serials} of topics, or of subscriptions. Guarded by the registry lock. */
public final class SerialCounter {
  /** A number counts as due if it is among this many next ones. */
  private static final int DUE_NUMBERS = 1 << 16;

  private long last;

  SerialCounter() {}

  /** Returns the highest serial so far. */
  public long last() {
    return last;
  }

  /** Returns the highest number that any lap has reached. */
  public int highestNumber() {
    return (int) Math.min(last, Serials.PER_LAP);
  }

  /** Returns the next serial whose number is free, without using it up. */
  long next(IntPredicate isInUse) {
    return Serials.next(last, isInUse);
  }

  /** Notes that the serials up to this one are used up. */
  public void reach(long serial) {
    last = Math.max(last, serial);
  }

  /**
   * Skips a number if it is due, because its last owner may still write records, or because damage
   * has taken the record that says who owns it.
   */
  public void avoid(int number) {
    reach(number);
    long ahead = Math.floorMod(number - last, Serials.PER_LAP);
    if (ahead <= DUE_NUMBERS) {
      last += ahead;
    }
  }
}
