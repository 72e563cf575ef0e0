package io.blipmq.journal;

import io.blipmq.api.BlipException;
import java.time.Duration;

/**
 * How often, and how fast, a running journal checks its sealed segments.
 *
 * @param interval the time from the start of one check to the next; zero for no checks
 * @param bytesPerSecond the limit on reading
 */
public record CheckPolicy(Duration interval, long bytesPerSecond) {
  /** Once a week, at 4 MiB a second. */
  public static final CheckPolicy DEFAULT = new CheckPolicy(Duration.ofDays(7), 4 << 20);

  static final CheckPolicy NEVER = new CheckPolicy(Duration.ZERO, DEFAULT.bytesPerSecond());

  public CheckPolicy {
    if (interval.isNegative()) {
      throw new BlipException.InvalidRequest("check interval " + interval + "; use zero or more");
    }
    if (bytesPerSecond < 1) {
      throw new BlipException.InvalidRequest(
          "a check of " + bytesPerSecond + " bytes a second; use 1 or more");
    }
  }
}
