package io.blipmq.core.report;

import io.blipmq.api.Message;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.attempt.Holder;
import io.blipmq.core.flight.KeyLanes;
import io.blipmq.core.flight.MessageEntry;
import io.blipmq.core.lease.KeptLeases;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.subscription.ConsumerState;
import io.blipmq.core.subscription.Cursor;
import io.blipmq.core.subscription.UnackedMessage;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the status of one message in a cursor. Use it under the subscription's lock.
 *
 * @param message null if it cannot be read any more
 */
record MessageLocator(Cursor cursor, long offset, @Nullable Message message) {

  MessageStatus locate() {
    MessageStatus status = find();
    boolean waits =
        status instanceof MessageStatus.Unread
            || status instanceof MessageStatus.Ready
            || status instanceof MessageStatus.BehindKey
            || status instanceof MessageStatus.Waiting;
    // A message that was purged while it ran is dropped instead of being delivered again.
    return waits && offset < cursor.partition().purged()
        ? new MessageStatus.Passed(Outcome.PURGED)
        : status;
  }

  private MessageStatus find() {
    UnackedMessage unacked = cursor.taken.find(offset);
    if (unacked != null && unacked.state != MessageEntry.State.SETTLED) {
      return taken(unacked);
    }
    if (cursor.isSettled(offset)) {
      return settled();
    }
    if (cursor.taken.isDeferred(offset)) {
      return deferred();
    }
    Attempts restored = cursor.storedAttempts(offset);
    if (restored != null) {
      Holder holder = cursor.requireAttempts().holders().get(offset);
      KeptLeases kept = KeptLeases.of(cursor.subscription);
      if (holder != null && kept.left(holder).isPositive()) {
        return new MessageStatus.InFlight(
            holder.peer(), restored.deliveries, kept.sinceStart(), kept.left(holder));
      }
      if (restored.canceled) {
        return new MessageStatus.Passed(Outcome.CANCELED);
      }
    }
    if (message != null && !cursor.subscription.wants(cursor, message)) {
      return new MessageStatus.Passed(Outcome.FILTERED);
    }
    if (message != null && cursor.brokerTopic().isExpired(message)) {
      return new MessageStatus.Passed(Outcome.EXPIRED);
    }
    if (restored != null
        && (restored.failures + restored.losses > 0
            || restored.waitMillis(cursor.subscription.services().clock()) > 0)) {
      long left = restored.waitMillis(cursor.subscription.services().clock());
      return new MessageStatus.Waiting(restored.deliveries, Duration.ofMillis(left));
    }
    long before = offset - cursor.position();
    return before == 0 ? new MessageStatus.Ready(0, false) : new MessageStatus.Unread(before);
  }

  private MessageStatus taken(UnackedMessage unacked) {
    long now = cursor.subscription.services().nanos();
    long due =
        unacked.state == MessageEntry.State.IN_FLIGHT
            ? Objects.requireNonNull(unacked.consumer).inFlight.dueNanos(unacked)
            : unacked.ackDeadlineNanos;
    Duration left = Duration.ofNanos(Math.max(0, due - now));
    return switch (unacked.state) {
      case IN_FLIGHT ->
          new MessageStatus.InFlight(
              peer(unacked.consumer),
              unacked.attempt,
              Duration.ofNanos(now - unacked.sinceNanos),
              left);
      case WAITING -> new MessageStatus.Waiting(unacked.attempt, left);
      case DEAD -> new MessageStatus.GivenUp(unacked.attempt);
      case PENDING -> pending(unacked.lane, unacked.attempt, unacked.history);
      case DEFERRED -> deferred();
      case SETTLED -> settled();
    };
  }

  private MessageStatus deferred() {
    Attempts row = cursor.storedAttempts(offset);
    if (row != null
        && row.slot >= 0
        && !Objects.requireNonNull(cursor.taken.deferred()).retries().isDue(row)) {
      long left = Math.max(0, row.dueNanos - cursor.subscription.services().nanos());
      return new MessageStatus.Waiting(row.deliveries, Duration.ofNanos(left));
    }
    return pending(
        message == null ? null : cursor.taken.lane(message), row == null ? 0 : row.deliveries, row);
  }

  private MessageStatus pending(
      KeyLanes.@Nullable Lane lane, int deliveries, @Nullable Attempts history) {
    if (lane != null && lane.firstOffset() < offset) {
      UnackedMessage first = cursor.taken.findDelivered(lane.firstOffset());
      String holder =
          first != null && first.state == MessageEntry.State.IN_FLIGHT ? peer(first.consumer) : "";
      return new MessageStatus.BehindKey(lane.key, lane.firstOffset(), holder);
    }
    return new MessageStatus.Ready(
        deliveries, history != null && history.failures + history.losses > 0);
  }

  private static String peer(@Nullable ConsumerState consumer) {
    return consumer == null ? "" : consumer.peer();
  }

  private MessageStatus settled() {
    Outcome reason = cursor.whyPassedOver(offset);
    if ((reason == Outcome.UNRECORDED || (reason == null && !cursor.subscription.named()))
        && message != null
        && !cursor.subscription.wants(cursor, message)) {
      reason = Outcome.FILTERED;
    }
    return reason == null ? new MessageStatus.Acknowledged() : new MessageStatus.Passed(reason);
  }
}
