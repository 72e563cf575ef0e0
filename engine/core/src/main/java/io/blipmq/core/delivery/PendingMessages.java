package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.port.Outcome;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the entries of a cursor that wait for a consumer, lowest offset first: those that are
 * {@link EntryState#HELD} or {@link EntryState#PENDING}. Guarded by the subscription's lock.
 */
final class PendingMessages {
  /** How many entries wait behind busy keys. Further messages become positions, or stay unread. */
  private static final int MAX_PARKED = 4_096;

  private final Cursor cursor;
  private final Subscription subscription;
  private final UnackedMessages taken;
  private final KeyLanes lanes;

  PendingMessages(Cursor cursor, UnackedMessages taken) {
    this.cursor = cursor;
    this.subscription = cursor.subscription;
    this.taken = taken;
    this.lanes = taken.lanes;
  }

  /** Returns whether a poll may find an entry for any consumer. */
  boolean hasMore() {
    return ready() > 0 || (taken.deferred != null && taken.deferred.justRead);
  }

  /** Returns how many entries any consumer may take, counting one for each key. */
  int ready() {
    return taken.returned.size() + taken.held.size() + lanes.free();
  }

  boolean hasOwned(ConsumerState consumer) {
    return lanes.hasOwned(consumer);
  }

  /** Whether a new message with this key may be delivered to the consumer at once. */
  boolean passes(String key, ConsumerState consumer) {
    return lanes.passes(key, consumer);
  }

  /**
   * Returns whether the cursor must stop reading new messages for now. The cursor becomes ready
   * again when a message is settled, or when the broker's maintenance finds that others have freed
   * memory.
   */
  boolean isFull() {
    return subscription.admission.ofReading(cursor) != null;
  }

  /** Returns how many messages wait behind their keys. */
  long behindKeys() {
    return lanes.pending() + (taken.deferred == null ? 0 : taken.deferred.parked());
  }

  /** Returns whether no further message can wait behind its key. */
  boolean isAtKeyLimit() {
    // Publishers are held back by the cursor's position, which must not run away from the
    // consumers.
    return behindKeys() >= MAX_PARKED
        && (!taken.hasPositions()
            || cursor.holdsPublishersBack()
            || lanes.pendingAtMostOnce() >= MAX_PARKED);
  }

  /** Queues a new message behind its busy key. */
  void park(long offset, Message message, long deadlineNanos) {
    String key = Objects.requireNonNull(taken.laneKey(offset, message));
    KeyLanes.Lane lane = Objects.requireNonNull(lanes.find(key));
    boolean far =
        lane.waitsLong()
            || lane.firstParked() < offset
            || lanes.pending() >= subscription.services().environment().limit(MAX_PARKED);
    if (taken.mayDefer(message) && (far || taken.memory.isCrowded())) {
      taken.requireDeferred().park(key, offset);
    } else {
      taken.move(taken.enter(offset, message, deadlineNanos, null), EntryState.PENDING);
    }
  }

  /**
   * Keeps a new message that {@link DropRules#isHeldBack}. One of them is enough to block a key.
   */
  void holdBack(long offset, Message message, long deadlineNanos) {
    if (taken.lane(offset, message) != null) {
      park(offset, message, deadlineNanos);
    } else {
      cursor.redeliveries().holdBack(taken.enter(offset, message, deadlineNanos, null));
    }
  }

  /** Applies the retention to a long run of positions behind keys, as to the unread backlog. */
  void retire(long floor) {
    if (taken.deferred != null && taken.deferred.parked() + lanes.pending() > MAX_PARKED) {
      taken.deferred.retire(floor);
    }
  }

  /**
   * Delivers pending entries to a consumer; returns less than {@code max} if it may take no more.
   */
  int deliver(ConsumerState consumer, DeliverySink sink, int max) {
    int count = 0;
    while (count < max) {
      UnackedMessage unacked = next(consumer);
      if (unacked == null) {
        break;
      }
      Refusal refusal =
          subscription.admission.admit(
              DeliveryAdmission.Source.PENDING, cursor, unacked.message, unacked, consumer);
      if (refusal == Refusal.SUSPECT && subscription.keepsLeases()) {
        setAside(unacked);
        if (!subscription.suspects.volunteers(consumer)) {
          continue;
        }
      }
      if (refusal != null || !offer(unacked, consumer, sink)) {
        consumer.refusedSuspect |= refusal == Refusal.SUSPECT;
        cursor.refused = true;
        break;
      }
      subscription.admission.delivered();
      count++;
    }
    if (taken.deferred != null) {
      taken.deferred.justRead = false;
      taken.deferred.read();
    }
    return count;
  }

  /** Moves a pending suspect out of the way of other keys. */
  private void setAside(UnackedMessage suspect) {

    suspect.ackDeadlineNanos = subscription.services().nanos();
    suspect.sinceNanos = suspect.setAside ? suspect.sinceNanos : suspect.ackDeadlineNanos;
    suspect.setAside = true;
    taken.move(suspect, EntryState.SET_ASIDE);
  }

  private @Nullable UnackedMessage next(ConsumerState consumer) {
    while (true) {
      UnackedMessage best = UnackedMessage.lower(taken.returned.peek(), lanes.peek(consumer));
      UnackedMessage kept = taken.held.peekFirst();
      if (kept != null && (best == null || kept.offset < best.offset)) {
        String key = taken.laneKey(kept.offset, kept.message);
        if (key != null && !lanes.passes(key, consumer)) {
          taken.move(kept, EntryState.PENDING);
          continue;
        }
        best = kept;
      }
      if (best == null) {
        return null;
      }
      if (best.state == EntryState.SETTLED) {
        taken.returned.poll();
      } else if (!taken.dropIfEnded(best)) {
        return best;
      }
    }
  }

  /** Delivers an admitted entry; returns false if the sink refuses it. */
  boolean offer(UnackedMessage unacked, ConsumerState consumer, DeliverySink sink) {
    QoS qos = unacked.message.qos().min(consumer.qos);

    if (!sink.accept(cursor, unacked.offset, unacked.attempt + 1, qos, unacked.message)) {
      consumer.cancelReservation();
      return false;
    }
    taken.move(unacked, EntryState.UNQUEUED);
    consumer.role.took(unacked.message.size(), qos);
    if (unacked.isSuspect()) {
      subscription.consumers.suspectLeftQueue();
    }
    if (unacked.released) {
      subscription.consumers.deliveredAgain();
    } else {
      cursor.counters().countDelivered(1);
    }
    if (unacked.attempt > 0 && !unacked.released) {
      cursor.counters().redelivered++;
    }
    unacked.countDelivery();
    if (qos == QoS.AT_MOST_ONCE) {
      taken.settle(unacked, Outcome.ACKNOWLEDGED, false);
    } else {
      taken.markInFlight(unacked, consumer);
    }
    return true;
  }
}
