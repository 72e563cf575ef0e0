package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Reasons;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** An action on deliveries. */
public sealed interface Disposition {
  Disposition ACCEPT = new Accept(false);
  Disposition ACCEPT_THROUGH = new Accept(true);
  Disposition START = new Start(false);
  Disposition RESTART = new Start(true);

  /** Returns the action for a retry of the Java API or the native protocol. */
  static Disposition retry(long delayMillis, String reason) {
    return delayMillis >= 0 && reason.equals(Reasons.POSTPONED)
        ? new Postpone(delayMillis)
        : new Retry(delayMillis, reason);
  }

  record Postpone(long delayMillis) implements Disposition {}

  record Accept(boolean through) implements Disposition {}

  record GiveBack(boolean untouched) implements Disposition {}

  record Reject(String reason) implements Disposition {}

  record Retry(long delayMillis, String reason) implements Disposition {}

  record Start(boolean endsExtension) implements Disposition {}

  record Extend(long millis) implements Disposition {
    public static Extend by(Duration time) {
      if (!time.isPositive()) {
        throw new BlipException.InvalidRequest("an extension of " + time + "; use more than zero");
      }
      return new Extend(TimeUnit.MILLISECONDS.convert(time));
    }
  }
}
