package io.blipmq.gateway.connection;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * Limits the log lines about something that strangers can cause: a burst at once, and one line for
 * each interval from then on. Any thread.
 */
final class LineBudget {
  static final int BURST = 100;

  private final int burst;
  private final long lineNanos;
  private final LongSupplier nanos;

  /** When the lines so far are paid for. */
  private long paidAtNanos;

  private long leftOut;

  /** {@value #BURST} lines at once, then one a second. */
  LineBudget(LongSupplier nanos) {
    this(nanos, BURST, Duration.ofSeconds(1));
  }

  LineBudget(LongSupplier nanos, int burst, Duration interval) {
    this.burst = burst;
    this.lineNanos = interval.toNanos();
    this.nanos = nanos;
    this.paidAtNanos = nanos.getAsLong();
  }

  /** Negative if there may be no line now; else how many were left out since the last one. */
  synchronized long take() {
    long ahead = Math.max(0, paidAtNanos - nanos.getAsLong());
    if (ahead > (burst - 1) * lineNanos) {
      leftOut++;
      return -1;
    }
    paidAtNanos = nanos.getAsLong() + ahead + lineNanos;
    long before = leftOut;
    leftOut = 0;
    return before;
  }
}
