package io.blipmq.core.explain;

import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.status.AttemptTimes;
import io.blipmq.core.delivery.status.TimeHistogram;
import java.util.Objects;

/**
 * How many of a group's attempts have failed and succeeded since the broker started, and their
 * times.
 */
public record GroupAttempts(
    String pattern,
    String group,
    long failed,
    long succeeded,
    TimeHistogram waits,
    TimeHistogram runs) {
  /** Reads a group's figures. Any thread. */
  public static GroupAttempts of(Subscription group) {
    AttemptTimes times =
        Objects.requireNonNullElseGet(group.times, () -> new AttemptTimes(group.services()));
    return new GroupAttempts(
        group.pattern(),
        group.name(),
        group.failedAttempts(),
        group.successfulAttempts(),
        group.lock.call(times::waits),
        group.lock.call(times::runs));
  }
}
