package io.blipmq.api.internal.listener;

import io.blipmq.api.Delivery;
import java.util.function.Predicate;

/**
 * Decides how long one close waits for a listener: only while its handler finishes messages. The
 * closing thread asks, and the handler's threads report.
 */
final class Patience {
  /** The longest wait for the handler to finish a message. */
  private static final long CALL_NANOS = 30_000_000_000L;

  /** The longest wait while no call runs, as if the executor needs the closing thread. */
  private static final long IDLE_NANOS = 5_000_000_000L;

  private final RunningCalls calls;
  private volatile Predicate<Delivery> awaited = delivery -> true;
  private volatile long progressNanos = System.nanoTime();
  private volatile boolean handled;
  private long busyNanos = System.nanoTime();

  Patience(RunningCalls calls) {
    this.calls = calls;
  }

  /** Sets which deliveries count as progress. Later messages must not keep a close waiting. */
  void await(Predicate<Delivery> deliveries) {
    awaited = deliveries;
  }

  /** Notes a call that has succeeded. */
  void handled(Delivery delivery) {
    handled = true;
    if (awaited.test(delivery)) {
      progressNanos = System.nanoTime();
    }
  }

  /** Returns whether any call has succeeded. */
  boolean hasHandled() {
    return handled;
  }

  boolean isOver() {
    long now = System.nanoTime();
    if (!calls.isEmpty()) {
      busyNanos = now;
    }
    long sinceNanos = now - progressNanos;
    return sinceNanos >= CALL_NANOS || Math.min(sinceNanos, now - busyNanos) >= IDLE_NANOS;
  }
}
