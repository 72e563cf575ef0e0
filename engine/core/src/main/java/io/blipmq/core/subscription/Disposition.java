package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** An action on deliveries. */
public sealed interface Disposition {
  Disposition ACCEPT = new Accept(false);
  Disposition ACCEPT_THROUGH = new Accept(true);
  Disposition START = new Start(false);
  Disposition RESTART = new Start(true);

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
