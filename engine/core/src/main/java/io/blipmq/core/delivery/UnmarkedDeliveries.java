package io.blipmq.core.delivery;

import io.blipmq.core.delivery.Bookmark.Mark;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.arrival.ArrivalClock;

/**
 * The deliveries that no mark covers yet, because they overtook a memory-only message. Guarded by
 * the subscription's lock.
 *
 * <p>Under steady traffic there may always be such a delivery, so a client that takes only complete
 * bookmarks would never get one. Overtaking therefore pauses now and then, until the journal has
 * confirmed the overtaken messages. A timer ends the pause if the journal stalls. The next pause
 * may then be twice as long, so that a disk that is always slow also gets its time.
 */
final class UnmarkedDeliveries extends Timeout {
  /** How often the marks may move without catching up. They move only while the journal works. */
  private static final int MAX_MOVES = 256;

  private static final long FIRST_PAUSE_NANOS = 50_000_000;

  private final Subscription subscription;
  private Mark last = Mark.START;
  private Mark covered = Mark.START;
  private int moves;
  private long pauseNanos = FIRST_PAUSE_NANOS;

  UnmarkedDeliveries(Subscription subscription) {
    this.subscription = subscription;
  }

  void add(Mark delivery) {
    last = last.max(delivery);
  }

  boolean anyAfter(Mark mark) {
    return last.isAfter(mark);
  }

  /** Notes up to where the marks cover memory-only messages after a poll. */
  void polled(Mark now) {
    if (!anyAfter(now)) {
      endPause();
      moves = 0;
      pauseNanos = FIRST_PAUSE_NANOS;
    } else if (now.isAfter(covered) && ++moves == MAX_MOVES) {
      overtakeThrough(last.number());
      subscription.services().timers().schedule(this, subscription.services().nanos() + pauseNanos);
    }
    covered = now;
  }

  @Override
  protected void fire() {
    subscription.lock.run(() -> {
      if (moves >= MAX_MOVES) {
        pauseNanos *= 2;
        endPause();
      }
    });
  }

  /** Lets messages overtake again, if that is paused. */
  void endPause() {
    if (moves >= MAX_MOVES) {
      moves = 0;
      subscription.services().timers().cancel(this);
      overtakeThrough(ArrivalClock.NONE);
    }
  }

  /** Forgets the deliveries, because the subscriber starts somewhere else. */
  void clear() {
    last = Mark.START;
    polled(Mark.START);
  }

  private void overtakeThrough(long number) {
    ArrivalMerge merge = subscription.dispatcher.merge();
    if (merge != null) {
      merge.overtakesThrough = number;
      subscription.dispatcher.checkTails();
    }
  }
}
