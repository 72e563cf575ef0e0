package io.blipmq.gateway.connection;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Counts the occurrences of a rare event in the last ten minutes. Any thread. */
final class RecentCount {
  private static final int MINUTES = 10;

  private final LongSupplier nanos;
  private final long startNanos;
  private final long[] counts = new long[MINUTES];
  private long minute;

  RecentCount(LongSupplier nanos) {
    this.nanos = nanos;
    this.startNanos = nanos.getAsLong();
  }

  /** Counts one occurrence. */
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

  /** Discards the minutes that have left the window. */
  private void turn() {
    long now = TimeUnit.NANOSECONDS.toMinutes(nanos.getAsLong() - startNanos);
    for (long one = Math.max(minute + 1, now - MINUTES + 1); one <= now; one++) {
      counts[(int) (one % MINUTES)] = 0;
    }
    minute = now;
  }
}
