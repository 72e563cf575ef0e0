package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.core.port.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the status of one message in a cursor. Use it under the subscription's lock.
 *
 * @param message null if it cannot be read any more
 */
record MessageLocator(Cursor cursor, long offset, @Nullable Message message) {

  MessageStatus locate() {
    UnackedMessage unacked = cursor.taken.find(offset);
    if (unacked != null && unacked.state != UnackedMessage.State.SETTLED) {
      return taken(unacked);
    }
    if (cursor.isSettled(offset)) {
      return settled();
    }
    if (message != null && !cursor.subscription.wants(cursor, message)) {
      return new MessageStatus.Passed(Outcome.FILTERED);
    }
    if (message != null && cursor.brokerTopic().isExpired(message)) {
      return new MessageStatus.Passed(Outcome.EXPIRED);
    }
    AttemptStore store = cursor.subscription.attempts();
    AttemptStore.Restored restored = store == null ? null : store.peek(cursor, offset);
    if (restored != null && restored.holder() != null) {
      MessageStatus held =
          cursor.subscription.keptLeases().status(restored.holder(), restored.attempt());
      if (held != null) {
        return held;
      }
    }
    if (restored != null && restored.attempts().failures > 0) {
      long left = restored.waitMillis(cursor.subscription.services().clock());
      return new MessageStatus.Waiting(restored.attempt(), Duration.ofMillis(left));
    }
    long before = offset - cursor.position();
    return before == 0 ? new MessageStatus.Ready(0, false) : new MessageStatus.Unread(before);
  }

  private MessageStatus taken(UnackedMessage unacked) {
    long now = cursor.subscription.services().nanos();
    long due =
        unacked.state == UnackedMessage.State.IN_FLIGHT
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
      case PENDING -> pending(unacked);
      case SETTLED -> settled();
    };
  }

  private MessageStatus pending(UnackedMessage unacked) {
    KeyLanes.Lane lane = unacked.lane;
    if (lane != null) {
      List<UnackedMessage> busy = cursor.taken.before(unacked.offset, lane);
      if (!busy.isEmpty()) {
        UnackedMessage first = busy.getFirst();
        boolean delivered = first.state == UnackedMessage.State.IN_FLIGHT;
        return new MessageStatus.BehindKey(
            lane.key, first.offset, delivered ? peer(first.consumer) : "");
      }
    }
    Attempts history = unacked.history;
    return new MessageStatus.Ready(
        unacked.attempt, history != null && history.failures + history.losses > 0);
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
