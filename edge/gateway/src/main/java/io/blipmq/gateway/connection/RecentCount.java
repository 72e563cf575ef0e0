package io.blipmq.gateway.connection;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** How often something rare has happened in the last ten minutes. Any thread. */
final class RecentCount {
  private static final int MINUTES = 10;

  private final LongSupplier nanos;
  private final long startNanos;
  private final long[] counts = new long[MINUTES];
  private long minute;

  /** None yet, by that clock. */
  RecentCount(LongSupplier nanos) {
    this.nanos = nanos;
    this.startNanos = nanos.getAsLong();
  }

  /** It has happened. */
  synchronized void add() {
    turn();
    counts[(int) (minute % MINUTES)]++;
  }

  synchronized long sum() {
    turn();
    long sum = 0;
    for (long count : counts) {
      sum += count;
    }
    return sum;
  }

  /** Forgets the minutes that are too long ago. */
  private void turn() {
    long now = TimeUnit.NANOSECONDS.toMinutes(nanos.getAsLong() - startNanos);
    for (long one = Math.max(minute + 1, now - MINUTES + 1); one <= now; one++) {
      counts[(int) (one % MINUTES)] = 0;
    }
    minute = now;
  }
}
