package io.blipmq.core;

import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;

/** Finds the exact number of bytes at which a rule changes its answer. */
public final class Threshold {
  private Threshold() {}

  /** Returns the lowest number, up to a gibibyte, from which a condition holds. */
  public static long of(LongPredicate condition) {
    long low = 0;
    long high = 1 << 30;
    while (low < high) {
      long middle = (low + high) / 2;
      if (condition.test(middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /**
   * Returns the lowest charge under which a condition holds. Releases each charge that it tries.
   */
  public static long of(LongConsumer charge, BooleanSupplier condition) {
    return of(bytes -> {
      charge.accept(bytes);
      boolean holds = condition.getAsBoolean();
      charge.accept(-bytes);
      return holds;
    });
  }
}
