package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.runtime.EngineClock;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.ReadPosition;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether an unsettled message has ended for its group, so that it must not be delivered
 * again. Delivery, retries, statuses and reports all ask here. Use it under the subscription's
 * lock.
 *
 * <p>The reasons are a cancellation, a purge, the filter and the TTL, in that order. None of them
 * takes a message away from a consumer. A filter applies only until the first delivery, so a new
 * filter does not end a job's retries. An expired message that {@link #isHeldBack} is neither
 * delivered nor settled.
 */
final class DropRules {
  private DropRules() {}

  /** Returns why an entry is dropped once no consumer holds it; null if it may be delivered. */
  static @Nullable Outcome of(UnackedMessage entry) {
    Cursor cursor = entry.cursor;
    return of(
        cursor,
        entry.offset,
        entry.isCanceled(),
        entry.message,
        entry.delivered,
        entry.deadlineNanos);
  }

  /**
   * Returns why a message without an entry is dropped; null if it may be delivered.
   *
   * @param message null if it is not at hand, which leaves out the filter and the TTL
   */
  static @Nullable Outcome of(Cursor cursor, long offset, @Nullable Message message) {
    return of(
        cursor, offset, message, message == null ? 0 : deadlineNanos(cursor, offset, message));
  }

  /** Like {@link #of(Cursor, long, Message)}, for a caller that knows when the TTL ends. */
  static @Nullable Outcome of(
      Cursor cursor, long offset, @Nullable Message message, long deadlineNanos) {
    Attempts row = cursor.storedAttempts(offset);
    return of(cursor, offset, row != null && row.canceled(), message, row != null, deadlineNanos);
  }

  private static @Nullable Outcome of(
      Cursor cursor,
      long offset,
      boolean canceled,
      @Nullable Message message,
      boolean delivered,
      long deadlineNanos) {
    if (canceled) {
      return Outcome.CANCELED;
    }
    if (offset < cursor.partition().purged()) {
      return Outcome.PURGED;
    }
    Outcome unwanted = message == null ? null : ofMessage(cursor, offset, message, delivered);
    if (unwanted != null) {
      return unwanted;
    }
    boolean expired = deadlineNanos != 0 && cursor.subscription.services().nanos() >= deadlineNanos;
    return expired ? Outcome.EXPIRED : null;
  }

  /**
   * Applies the rules that depend on the message itself. The backlog asks only this for each unread
   * message whose TTL has not ended, because a cancellation and a purge settle unread messages at
   * once. So it must be fast.
   */
  static @Nullable Outcome ofMessage(
      Cursor cursor, long offset, Message message, boolean delivered) {
    boolean wanted = delivered || cursor.subscription.wants(cursor, message);
    return wanted && cursor.readsNameOf(offset, message) ? null : Outcome.FILTERED;
  }

  /**
   * Returns whether an expired message must stay unsettled for now, because only a downtime that
   * may be an error of the clock has ended its TTL.
   */
  static boolean isHeldBack(Cursor cursor, Message message) {
    EngineClock clock = cursor.subscription.services().clock();
    return cursor.subscription.durable()
        && clock.areSweepsPaused()
        && clock.ageWithoutDowntime(message.receivedMillis())
            < cursor.brokerTopic().ttlMillis(message);
  }

  /** Returns whether a client has withdrawn an entry, so that its failure makes no dead letter. */
  static boolean isWithdrawn(UnackedMessage entry) {
    Outcome why = of(entry);
    return why == Outcome.CANCELED || why == Outcome.PURGED;
  }

  /** Returns when a message's TTL ends; 0 for never. In memory, no clock change affects it. */
  static long deadlineNanos(Cursor cursor, long offset, Message message) {
    ReadPosition place = cursor.partition().resume(offset);
    Chunk chunk = place.chunk();
    return chunk != null && place.offset() == offset && offset < chunk.end()
        ? chunk.deadline(offset)
        : cursor.brokerTopic().recoveredDeadlineNanos(message);
  }
}
