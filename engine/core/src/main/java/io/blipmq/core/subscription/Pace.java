package io.blipmq.core.subscription;

/**
 * Limits the messages in flight with a consumer whose protocol cannot give any back, so that a slow
 * one does not hoard its group's work. Guarded by the subscription's lock.
 *
 * <p>The window starts at one. It grows by one with each quick answer while it is the limit. A slow
 * answer halves it, unless the group has far more work than all its consumers hold.
 */
final class Pace {
  private static final long QUICK_NANOS = 250_000_000;
  private static final long IDLE_NANOS = 1_000_000_000;
  private static final int PLENTY = 4;

  private int window = 1;
  private boolean limiting;
  private long answeredNanos;

  /** Returns whether a consumer with so many messages in flight may take another. */
  boolean admits(int inFlight, Subscription subscription) {
    if (inFlight == 0
        && window > 1
        && subscription.services().nanos() - answeredNanos > IDLE_NANOS) {
      window = 1;
      limiting = false;
    }
    limiting |= inFlight >= window;
    return inFlight < window;
  }

  /** The consumer has answered a delivery. */
  void answered(UnackedMessage unacked, int inFlight, Subscription subscription) {
    answeredNanos = subscription.services().nanos();
    boolean quick = answeredNanos - unacked.sinceNanos < QUICK_NANOS;
    if (!quick && subscription.lagPerConsumer() < (long) PLENTY * window) {
      window = Math.max(1, window / 2);
    } else if (limiting) {
      window++;
    }
    limiting &= inFlight > 0;
  }
}
