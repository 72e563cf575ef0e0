package io.blipmq.api.internal;

import java.time.Duration;
import java.util.function.LongSupplier;

/** Limits the rate of log lines: an initial burst, then one line per interval. Any thread. */
public final class LineBudget {
  static final int BURST = 100;

  private final int burst;
  private final long lineNanos;
  private final LongSupplier nanos;

  /** The time at which the lines written so far will have been paid for at the steady rate. */
  private long paidAtNanos;

  private long leftOut;

  /** Creates a budget of {@value #BURST} lines at once, and then one per second. */
  public LineBudget(LongSupplier nanos) {
    this(nanos, BURST, Duration.ofSeconds(1));
  }

  /** Creates a budget of {@code burst} lines at once, and then one per interval. */
  public LineBudget(LongSupplier nanos, int burst, Duration interval) {
    this.burst = burst;
    this.lineNanos = interval.toNanos();
    this.nanos = nanos;
    this.paidAtNanos = nanos.getAsLong();
  }

  /** Returns how many lines were suppressed since the last one, or −1 to suppress this one. */
  public synchronized long take() {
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
