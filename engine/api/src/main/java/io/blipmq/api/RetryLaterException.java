package io.blipmq.api;

import java.time.Duration;

/** Thrown by a listener to {@linkplain Consumer#retryLater put its delivery back} for a time. */
public final class RetryLaterException extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final Duration delay;

  /** Creates the exception; throws {@link BlipException.InvalidRequest} for a negative delay. */
  public RetryLaterException(Duration delay) {
    super("retry after " + delay, null, false, false);
    if (delay.isNegative()) {
      throw new BlipException.InvalidRequest("delay is " + delay + "; use zero or more");
    }
    this.delay = delay;
  }

  /** Returns the time until the next delivery. */
  public Duration delay() {
    return delay;
  }
}
