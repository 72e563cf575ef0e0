package io.blipmq.core.embedded;

import java.util.function.LongSupplier;

/**
 * Tells whether a group's handler is so quick that a poll for each message would limit it. Guarded
 * by the consumer's lock.
 */
final class HandlerPace {
  static final int WINDOW_MESSAGES = 1_024;
  private static final long MAX_WINDOW_NANOS = 100_000_000;

  private final LongSupplier nanos;
  private long beganNanos;
  private long endedNanos;
  private int taken;
  private boolean quick;

  HandlerPace(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Returns whether the last window was quick, and has only just ended. */
  boolean isQuick() {
    return quick && nanos.getAsLong() - endedNanos < MAX_WINDOW_NANOS;
  }

  /** Notes that the handler gets a message. */
  void took() {
    if (taken++ == 0) {
      beganNanos = nanos.getAsLong();
    } else if (taken == WINDOW_MESSAGES) {
      endedNanos = nanos.getAsLong();
      quick = endedNanos - beganNanos < MAX_WINDOW_NANOS;
      taken = 0;
    }
  }

  /** Makes the handler show its pace again. */
  void reset() {
    quick = false;
    taken = 0;
  }
}
