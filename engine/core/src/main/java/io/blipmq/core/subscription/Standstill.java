package io.blipmq.core.subscription;

import java.time.Duration;
import java.util.List;

/**
 * Since when a subscription has not got on: it has no consumer, or none that answers. Guarded by
 * the subscription's lock.
 */
final class Standstill {
  /** Where deliveries are never taken back, as in MQTT, an answer is due after this. */
  private static final Duration MOST = Duration.ofMinutes(1);

  private static final long GRACE_NANOS = 10_000_000_000L;

  private final Subscription subscription;
  private long aloneSinceNanos;
  private long stuckSinceNanos;
  private boolean stuck;
  private long shownFromNanos;
  private boolean answered;

  /** Whether its consumers are single requests, so that having none for a moment is normal. */
  boolean polled;

  Standstill(Subscription subscription) {
    this.subscription = subscription;
    this.aloneSinceNanos = subscription.services().nanos();
  }

  /** A consumer has said what becomes of something. */
  void end() {
    stuck = false;
    answered = true;
  }

  /** A consumer has gone. */
  void left(boolean wasLast) {
    if (wasLast) {
      aloneSinceNanos = subscription.services().nanos();
    }
  }

  /** A consumer has not answered in time. */
  void deadlinePassed(UnackedMessage unacked) {
    if (!stuck) {
      stuck = true;
      // If others have answered meanwhile, only this consumer hangs: give them time to show it.
      long now = subscription.services().nanos();
      long deadline = subscription.settings().ackDeadline().toNanos();
      stuckSinceNanos = answered ? now : unacked.sinceNanos;
      shownFromNanos = answered ? now + Math.min(deadline, GRACE_NANOS) : now;
      answered = false;
    }
  }

  Progress progress(List<Cursor> cursors, List<ConsumerState> consumers) {
    long now = subscription.services().nanos();
    long lag = 0;
    for (Cursor cursor : cursors) {
      lag += cursor.lag();
    }
    long inFlight = 0;
    for (ConsumerState consumer : consumers) {
      inFlight += consumer.inFlight.size();
    }
    // A receiver over HTTP is attached only now and then, and stays stuck in between.
    boolean abandoned =
        lag == 0 || (consumers.isEmpty() && now - aloneSinceNanos >= MOST.toNanos());
    stuck &= !abandoned;
    return new Progress(
        consumers.size(),
        lag,
        inFlight,
        consumers.isEmpty() ? Duration.ofNanos(now - aloneSinceNanos) : Duration.ZERO,
        abandoned ? Duration.ZERO : stuck(now, lag > inFlight, consumers),
        polled);
  }

  private Duration stuck(long now, boolean moreWaits, List<ConsumerState> consumers) {
    if (stuck) {
      return now < shownFromNanos ? Duration.ZERO : Duration.ofNanos(now - stuckSinceNanos);
    }
    if (!moreWaits || consumers.isEmpty()) {
      return Duration.ZERO;
    }
    Duration shortest = Duration.ofNanos(Long.MAX_VALUE);
    for (ConsumerState consumer : consumers) {
      // What is settled makes room for more: if there is none, nothing has been.
      UnackedMessage last = consumer.inFlight.youngest();
      if (last == null || consumer.inFlight.deadlineNanos() < Duration.ofDays(1).toNanos()) {
        return Duration.ZERO;
      }
      Duration since = Duration.ofNanos(now - last.sinceNanos);
      shortest = since.compareTo(shortest) < 0 ? since : shortest;
    }
    return shortest.compareTo(MOST) < 0 ? Duration.ZERO : shortest;
  }
}
