package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Reasons;
import java.time.Duration;
import java.util.Optional;

/**
 * What a worker says about its deliveries. Every protocol translates its answers into these, and
 * {@link Dispositions} applies them.
 */
public sealed interface Disposition {
  Disposition ACCEPT = new Accept(false);
  Disposition ACCEPT_THROUGH = new Accept(true);
  Disposition START = new Start(false);
  Disposition RESTART = new Start(true);
  Disposition GIVE_BACK = new GiveBack(false);
  Disposition RELEASE = new GiveBack(true);

  /** Returns the action for a retry of the Java API or the native protocol. */
  static Disposition retry(long delayMillis, String reason) {
    return delayMillis >= 0 && reason.equals(Reasons.POSTPONED)
        ? new Postpone(delayMillis)
        : new Retry(delayMillis, reason);
  }

  /** Returns an extension; throws {@link BlipException.InvalidRequest} unless it is above zero. */
  static Disposition extend(Duration time) {
    if (!time.isPositive()) {
      throw new BlipException.InvalidRequest("an extension of " + time + "; use more than zero");
    }
    return new Extend(Optional.of(time));
  }

  /**
   * The messages were processed.
   *
   * @param through whether this covers all of the consumer's deliveries up to an offset
   */
  record Accept(boolean through) implements Disposition {}

  /**
   * The attempt has failed, and the messages are to be delivered again.
   *
   * @param delayMillis the delay before the redelivery; negative for the group's backoff
   */
  record Retry(long delayMillis, String reason) implements Disposition {}

  /** The messages return after a delay, and no failed attempt is counted. */
  record Postpone(long delayMillis) implements Disposition {}

  /**
   * The messages return at once, and no failed attempt is counted.
   *
   * @param untouched whether the worker has not started on them, so that no delivery is counted
   */
  record GiveBack(boolean untouched) implements Disposition {}

  /** The messages are to become dead letters. */
  record Reject(String reason) implements Disposition {}

  /** The worker starts on the messages, which begins their ack deadline. */
  record Start(boolean endsExtension) implements Disposition {}

  /**
   * The worker needs more time. An extension never shortens a deadline.
   *
   * @param time the new deadline, counted from now; empty for the group's ack deadline
   */
  record Extend(Optional<Duration> time) implements Disposition {}
}
