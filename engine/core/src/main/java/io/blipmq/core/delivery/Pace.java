package io.blipmq.core.delivery;

import io.blipmq.core.runtime.Timeout;

/**
 * Limits the messages in flight with a consumer whose protocol cannot give any back, so that a slow
 * one does not hoard its group's work. Guarded by the subscription's lock.
 *
 * <p>The <i>window</i> of allowed messages starts at one. While the consumer fills it, each quick
 * answer (a settlement) grows it by one. A slow answer halves it, unless the group has far more
 * work than all its consumers hold.
 *
 * <p>A consumer that acknowledges in batches stays silent until it has a whole batch. So the window
 * also grows with each second of silence while messages wait, until the consumer has shown that it
 * works through its messages one by one. A <i>strict</i> window never grows during silence.
 */
final class Pace extends Timeout {

  private static final long QUICK_NANOS = 250_000_000;

  /** Answers that follow each other within this time belong to one batch. */
  private static final long BURST_NANOS = 5_000_000;

  private static final long IDLE_NANOS = 1_000_000_000;
  private static final int PLENTY = 4;

  /** A second of silence widens the window by one, plus the window divided by this. */
  private static final int GROWTH_DIVISOR = 32;

  private final ConsumerState consumer;
  private final Subscription subscription;
  private final boolean strict;
  private int window = 1;
  private int inFlight;
  private boolean limiting;
  private boolean timed;
  private long answeredNanos;
  private Habit habit = Habit.UNKNOWN;

  /** How the consumer recently settled the messages that it had held for a long time. */
  private enum Habit {
    UNKNOWN,
    ONE_BY_ONE,
    IN_BATCHES
  }

  Pace(ConsumerState consumer, boolean strict) {
    this.strict = strict;
    this.consumer = consumer;
    this.subscription = consumer.subscription;
    this.answeredNanos = subscription.services().nanos();
  }

  /** Returns whether a consumer with this many messages in flight may take another. */
  boolean admits(int inFlight) {
    return inFlight < window;
  }

  /** Notes that a message is there for a consumer with this many in flight. */
  void offered(int inFlight) {
    this.inFlight = inFlight;
    if (inFlight == 0 && window > 1 && habit != Habit.IN_BATCHES && silentNanos() > IDLE_NANOS) {
      window = 1;
      limiting = false;
    }
    if (!admits(inFlight)) {
      limiting = true;
      watch();
    }
  }

  /** Adjusts the window after the consumer has settled or returned a delivery. */
  void answered(UnackedMessage unacked, int inFlight) {
    this.inFlight = inFlight;
    boolean inBurst = silentNanos() < BURST_NANOS;
    answeredNanos = subscription.services().nanos();
    boolean slow = answeredNanos - unacked.sinceNanos >= QUICK_NANOS;
    if (slow && inBurst) {
      habit = Habit.IN_BATCHES;
    } else if (slow && inFlight > 0) {
      habit = Habit.ONE_BY_ONE;
    }
    if (slow && !inBurst && lagPerConsumer() < (long) PLENTY * window) {
      window = Math.max(1, window / 2);
    } else if (limiting) {
      window++;
    }
    limiting &= inFlight > 0;
  }

  private long lagPerConsumer() {
    return subscription.lag() / Math.max(1, subscription.consumers.all().size());
  }

  private long silentNanos() {
    return subscription.services().nanos() - answeredNanos;
  }

  private void watch() {
    if (!strict && !timed && habit != Habit.ONE_BY_ONE) {
      timed = true;
      subscription.services().timers().schedule(this, subscription.services().nanos() + IDLE_NANOS);
    }
  }

  @Override
  protected void fire() {
    subscription.lock.run(() -> {
      timed = false;
      if (consumer.ended != null || inFlight < window || habit == Habit.ONE_BY_ONE) {
        return;
      }
      if (silentNanos() >= IDLE_NANOS) {
        window += 1 + window / GROWTH_DIVISOR;
        subscription.dispatcher.await(consumer.poller);
      } else {
        watch();
      }
    });
  }
}
