package io.blipmq.core.delivery;

import io.blipmq.core.port.Outcome;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Applies a consumer's {@link Disposition}s to a cursor's messages. Guarded by the subscription's
 * lock.
 */
final class Dispositions {
  /** A century: longer waits would overflow the monotonic clock. */
  private static final long MAX_WAIT_MILLIS = Duration.ofDays(36_500).toMillis();

  private final Cursor cursor;
  private final Subscription subscription;
  private final UnackedMessages taken;

  Dispositions(Cursor cursor, UnackedMessages taken) {
    this.cursor = cursor;
    this.subscription = cursor.subscription;
    this.taken = taken;
  }

  /** Applies an action to a consumer's deliveries in an inclusive range; returns their number. */
  int dispose(ConsumerState consumer, long from, long to, Disposition disposition) {
    int done = disposeEntries(consumer, from, to, disposition);
    boolean all = done > 0 && done - 1 == to - from;
    if (all
        || taken.deferred == null
        || !(disposition instanceof Disposition.Accept(boolean through))) {
      return done;
    }
    long first = through ? consumer.takeFirstDeferred(cursor, to) : from;
    return done + taken.deferred.acceptLate(consumer, first, to, !through);
  }

  private boolean dispose(UnackedMessage unacked, ConsumerState consumer, Disposition disposition) {
    boolean own =
        unacked.consumer == null
            ? unacked.history != null && consumer.heldLast(unacked.history)
            : unacked.consumer == consumer;
    if (!own || unacked.state != EntryState.IN_FLIGHT) {
      return disposition instanceof Disposition.Accept accept
          && (own || !accept.through())
          && acceptLate(unacked, own);
    }
    switch (disposition) {
      case Disposition.Accept ignored -> {
        unacked.attemptEnded();
        accept(unacked);
      }
      case Disposition.Retry retry -> {
        subscription.answered();
        cursor
            .redeliveries()
            .fail(unacked, DeadLetters.Cause.FAILED, retry.reason(), nanos(retry.delayMillis()));
      }
      case Disposition.Postpone later ->
          cursor.redeliveries().postpone(unacked, nanos(later.delayMillis()));
      case Disposition.GiveBack back -> {
        unacked.release(back.untouched());
        cursor.redeliveries().giveBackIfInFlight(unacked);
      }
      case Disposition.Reject reject -> {
        subscription.answered();
        subscription.stalls.failed();
        unacked.attemptEnded();
        taken.move(unacked, EntryState.RETURNED, true);
        cursor.redeliveries().bury(unacked, DeadLetters.Cause.REJECTED, reject.reason(), consumer);
      }
      case Disposition.Start start -> {
        if (start.endsExtension()) {
          unacked.extendedToNanos = null;
        }
        unacked.started = true;
        unacked.sinceNanos = subscription.services().nanos();
        consumer.inFlight.lastStartNanos = unacked.sinceNanos;
        consumer.connection.mayStartMore();
      }
      case Disposition.Extend extend -> {
        Duration time = extend.time().orElse(subscription.settings().ackDeadline());
        long wanted = subscription.services().nanos() + nanos(TimeUnit.MILLISECONDS.convert(time));
        Long before = unacked.extendedToNanos;
        unacked.extendedToNanos = before == null ? wanted : Math.max(before, wanted);
        unacked.started = true;
        subscription.deliveries.extended(unacked);
      }
    }
    return true;
  }

  private static long nanos(long millis) {
    return TimeUnit.MILLISECONDS.toNanos(Math.min(millis, MAX_WAIT_MILLIS));
  }

  private int disposeEntries(ConsumerState consumer, long from, long to, Disposition disposition) {
    boolean oneEntry = from == to && taken.unsettled.get(from) != null;
    int done = oneEntry ? 0 : consumer.runs.dispose(cursor, from, to, disposition);
    if (taken.unsettled.size() == 0 || (done > 0 && done - 1 == to - from)) {
      return done;
    }
    if (to - from >= 0 && to - from < 2L * taken.unsettled.size() + 16) {
      for (long i = 0; i <= to - from; i++) {
        UnackedMessage unacked = taken.unsettled.get(from + i);
        done += unacked != null && dispose(unacked, consumer, disposition) ? 1 : 0;
      }
      return done;
    }
    for (UnackedMessage unacked : taken.unsettled.between(from, to)) {
      done += dispose(unacked, consumer, disposition) ? 1 : 0;
    }
    return done;
  }

  private void accept(UnackedMessage unacked) {
    cursor.counters().countAcknowledged(1);
    taken.settle(unacked, Outcome.ACKNOWLEDGED, true);
  }

  /** Acknowledges a message whose deadline has passed, if no consumer has it; false otherwise. */
  boolean acceptLate(long offset) {
    UnackedMessage unacked = taken.unsettled.get(offset);
    return unacked == null
        ? taken.deferred != null && taken.deferred.acceptLate(null, offset, offset, true) > 0
        : acceptLate(unacked, false);
  }

  private boolean acceptLate(UnackedMessage unacked, boolean byLastConsumer) {
    boolean overdue = unacked.history != null && unacked.history.overdue();
    if (!unacked.state.isWaiting() || !(overdue || byLastConsumer)) {
      return false;
    }
    if (overdue) {
      subscription.failureLog().lateAcknowledgement(true);
    }
    accept(unacked);
    return true;
  }
}
