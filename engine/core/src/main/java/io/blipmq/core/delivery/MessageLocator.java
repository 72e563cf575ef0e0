package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.attempt.Holder;
import io.blipmq.core.delivery.attempt.RetrySchedule;
import io.blipmq.core.delivery.status.MessageStatus;
import io.blipmq.core.port.Outcome;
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
    if (!waits) {
      return status;
    }
    // The group drops an ended message only when it comes to it.
    UnackedMessage unacked = cursor.taken().find(offset);
    Outcome ended = unacked == null ? DropRules.of(cursor, offset, message) : DropRules.of(unacked);
    return ended == null ? status : new MessageStatus.Passed(ended);
  }

  /** An unread message that is gone has the outcome that the group will record for it. */
  MessageStatus locateMissing(boolean damaged) {
    MessageStatus status = locate();
    boolean waits = status instanceof MessageStatus.Unread || status instanceof MessageStatus.Ready;
    // A cursor that has read the message may have the only copy.
    if (!waits || offset < cursor.position() || cursor.taken().find(offset) != null) {
      return status;
    }
    if (offset < cursor.partition().retentionFloor()) {
      return new MessageStatus.Passed(Outcome.RETENTION);
    }
    return cursor.backlog().hasInPages(offset)
        ? status
        : new MessageStatus.Passed(damaged ? Outcome.DAMAGE : Outcome.MEMORY);
  }

  private MessageStatus find() {
    UnackedMessage unacked = cursor.taken().find(offset);
    if (unacked != null && unacked.state != EntryState.SETTLED) {
      return taken(unacked);
    }
    if (cursor.isSettled(offset)) {
      return settled();
    }
    if (cursor.taken().isDeferred(offset)) {
      return deferred();
    }
    Attempts restored = cursor.storedAttempts(offset);
    if (restored != null) {
      Holder holder = cursor.requireAttempts().holders().get(offset);
      KeptLeases kept = cursor.subscription.keptLeases;
      if (holder != null && kept.left(holder).isPositive()) {
        return new MessageStatus.InFlight(
            holder.peer(), restored.deliveries(), kept.sinceStart(), kept.left(holder));
      }
      Duration left = storedWait(restored);
      if (hasFailed(restored) || left.isPositive()) {
        return new MessageStatus.Waiting(restored.deliveries(), left);
      }
    }
    long before = offset - cursor.position();
    return before == 0 ? new MessageStatus.Ready(0, false) : new MessageStatus.Unread(before);
  }

  private MessageStatus taken(UnackedMessage unacked) {
    long now = cursor.subscription.services().nanos();
    long due =
        unacked.state == EntryState.IN_FLIGHT
            ? Objects.requireNonNull(unacked.consumer).inFlight.dueNanos(unacked)
            : unacked.ackDeadlineNanos;
    Duration left = Duration.ofNanos(Math.max(0, due - now));
    return switch (unacked.state) {
      case IN_RUN, IN_FLIGHT ->
          new MessageStatus.InFlight(
              peer(unacked.consumer),
              unacked.attempt,
              Duration.ofNanos(now - unacked.sinceNanos),
              left);
      case RETURNED, BACKOFF, SET_ASIDE -> new MessageStatus.Waiting(unacked.attempt, left);
      case DEAD -> new MessageStatus.GivenUp(unacked.attempt);
      case UNQUEUED, HELD, AHEAD, PENDING ->
          pending(unacked.lane, unacked.attempt, unacked.history);
      case DEFERRED -> deferred();
      case SETTLED -> settled();
    };
  }

  private MessageStatus deferred() {
    Attempts row = cursor.storedAttempts(offset);
    RetrySchedule retries = Objects.requireNonNull(cursor.taken().deferred()).retries();
    if (row != null && row.isScheduled() && !retries.isDue(row)) {
      long left = Math.max(0, row.dueNanos() - cursor.subscription.services().nanos());
      return new MessageStatus.Waiting(
          row.deliveries(), retries.isExpiring(row) ? storedWait(row) : Duration.ofNanos(left));
    }
    return pending(
        message == null ? null : cursor.taken().lane(offset, message),
        row == null ? 0 : row.deliveries(),
        row);
  }

  private MessageStatus pending(
      KeyLanes.@Nullable Lane lane, int deliveries, @Nullable Attempts history) {
    if (lane != null && lane.firstOffset() < offset) {
      UnackedMessage first = cursor.taken().findDelivered(lane.firstOffset());
      String holder =
          first != null && first.state == EntryState.IN_FLIGHT ? peer(first.consumer) : "";
      return new MessageStatus.BehindKey(
          lane.key, lane.firstOffset(), holder, deliveries, hasFailed(history));
    }
    return new MessageStatus.Ready(deliveries, hasFailed(history));
  }

  private static boolean hasFailed(@Nullable Attempts history) {
    return history != null && history.failures() + history.losses() > 0;
  }

  private Duration storedWait(Attempts row) {
    return Duration.ofMillis(row.waitMillis(cursor.subscription.services().clock()));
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
