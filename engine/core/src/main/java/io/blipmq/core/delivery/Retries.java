package io.blipmq.core.delivery;

import io.blipmq.core.delivery.attempt.RetrySchedule;
import java.time.Duration;
import java.util.List;

/**
 * The messages of a subscription that have failed and wait for their backoff to end.
 *
 * @param maxFailures the most failed attempts of any of them
 * @param next the time until the first of them is retried
 */
public record Retries(long messages, int maxFailures, Duration next) {
  /** Counts the retries in these cursors. Requires the subscription's lock. */
  static Retries of(List<Cursor> cursors, long nowNanos) {
    long messages = 0;
    int maxFailures = 0;
    long nextNanos = Long.MAX_VALUE;
    for (Cursor cursor : cursors) {
      DeferredMessages deferred = cursor.taken().deferred();
      if (deferred != null && deferred.retries().failed() > 0) {
        RetrySchedule schedule = deferred.retries();
        messages += schedule.failed();
        maxFailures = Math.max(maxFailures, schedule.maxFailures());
        nextNanos = Math.min(nextNanos, Math.max(0, schedule.nextNanos() - nowNanos));
      }
      for (UnackedMessage unacked : cursor.taken().delivered()) {
        if (unacked.state.awaitsRetry() && unacked.failures() > 0) {
          messages++;
          maxFailures = Math.max(maxFailures, unacked.failures());
          nextNanos = Math.min(nextNanos, Math.max(0, unacked.ackDeadlineNanos - nowNanos));
        }
      }
    }
    return new Retries(messages, maxFailures, Duration.ofNanos(messages == 0 ? 0 : nextNanos));
  }
}
