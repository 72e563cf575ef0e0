package io.blipmq.client;

import io.blipmq.api.Durability;
import io.blipmq.api.PublishOptions;
import io.blipmq.api.Routing;

/**
 * {@link PublishOptions}, converted once for the hot path. Immutable; only messages with equal
 * terms share a frame.
 *
 * @param deadlineNanos how long a publish may take
 * @param deadlineMillis the deadline as sent in the frame, at least 1
 * @param atLeast the minimum durability; with {@link Durability#MEMORY}, the broker's policy
 *     applies
 * @param routing how the broker chooses the partition
 * @param waits whether a publish waits if the client's buffer or the topic is full, or is refused
 *     at once
 */
record PublishTerms(
    long deadlineNanos, int deadlineMillis, Durability atLeast, Routing routing, boolean waits) {
  private static final long MAX_NANOS = Long.MAX_VALUE / 4;

  static PublishTerms of(PublishOptions options) {
    long nanos =
        options.deadline().toSeconds() > MAX_NANOS / 1_000_000_000
            ? MAX_NANOS
            : options.deadline().toNanos();
    long millis = Math.clamp((nanos + 999_999) / 1_000_000, 1, Integer.MAX_VALUE);
    return new PublishTerms(
        nanos,
        (int) millis,
        options.durability().orElse(Durability.MEMORY),
        options.routing(),
        true);
  }

  PublishTerms withoutWaiting() {
    return new PublishTerms(deadlineNanos, deadlineMillis, atLeast, routing, false);
  }
}
