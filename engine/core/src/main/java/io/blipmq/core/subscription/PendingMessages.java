package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.port.Outcome;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a cursor that wait for a consumer, and their delivery, lowest offset first.
 * Guarded by the subscription's lock.
 *
 * <p>An entry is in {@code held} if the overflow policy kept it, in {@link KeyLanes} if it has a
 * key, and otherwise in {@code returned}. An entry that is acknowledged while it is in {@code
 * returned} stays there as settled, and is skipped.
 */
final class PendingMessages {
  /** How many entries wait behind busy keys. Further messages become positions, or stay unread. */
  private static final int MAX_PARKED = 4_096;

  private final Cursor cursor;
  private final Subscription subscription;
  private final UnackedMessages taken;
  private final KeyLanes lanes;
  private final ArrayDeque<UnackedMessage> held = new ArrayDeque<>(1);

  private final PriorityQueue<UnackedMessage> returned =
      new PriorityQueue<>(1, UnackedMessage.BY_OFFSET);

  PendingMessages(Cursor cursor) {
    this.cursor = cursor;
    this.subscription = cursor.subscription;
    this.taken = cursor.taken;
    this.lanes = taken.lanes;
  }

  /** Returns whether a poll may find an entry for any consumer. */
  boolean hasMore() {
    return ready() > 0 || (taken.deferred != null && taken.deferred.justRead);
  }

  /** Returns how many entries any consumer may take, counting one for each key. */
  int ready() {
    return returned.size() + held.size() + lanes.free();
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
    String key = Objects.requireNonNull(message.keyOrNull());
    KeyLanes.Lane lane = Objects.requireNonNull(lanes.find(key));
    boolean far =
        lane.waitsLong()
            || lane.firstParked() < offset
            || lanes.pending() >= subscription.services().environment().limit(MAX_PARKED);
    if (taken.mayDefer(message) && (far || taken.memory.isCrowded())) {
      taken.requireDeferred().park(key, offset);
    } else {
      var unacked = new UnackedMessage(cursor, offset, message, deadlineNanos);
      taken.enterUndelivered(unacked);
      lanes.add(unacked, key);
    }
  }

  /** Queues a new message that the overflow policy keeps. */
  void hold(UnackedMessage unacked) {
    taken.enterUndelivered(unacked);
    held.add(unacked);
  }

  int heldCount() {
    return held.size();
  }

  /** Makes a message pending that was a position. */
  void readBack(UnackedMessage unacked, @Nullable Attempts row) {
    taken.enter(unacked, row);
    queue(unacked);
  }

  /** Applies the retention to a long run of positions behind keys, as to the unread backlog. */
  void retire(long floor) {
    if (taken.deferred != null && taken.deferred.parked() + lanes.pending() > MAX_PARKED) {
      taken.deferred.retire(floor);
    }
  }

  void makePending(UnackedMessage unacked) {
    // A purged or canceled job may run on through a shutdown, and must then keep its lease.
    Outcome ended = subscription.hasEnded() ? null : DropRules.of(unacked);
    if (ended != null) {
      drop(unacked, ended);
      return;
    }
    unacked.state = UnackedMessage.State.PENDING;
    if (cursor.outOfTurn.isAhead(unacked.offset)) {
      unacked.lane = null;
    } else {
      queue(unacked);
    }
    subscription.look(cursor);
  }

  /** Queues a pending entry; behind a key that waits long, it becomes a position. */
  void queue(UnackedMessage unacked) {
    String key = subscription.laneKey(unacked.message);
    if (key == null) {
      returned.add(unacked);
      return;
    }
    lanes.add(unacked, key);
    if (Objects.requireNonNull(unacked.lane).waitsLong()
        && taken.mayDefer(unacked.message)
        && !cursor.isSettled(unacked.offset)) {
      taken.requireDeferred().park(unacked);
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
    if (suspect.lane == null) {
      remove(suspect);
    } else {
      lanes.leave(suspect, true);
    }
    suspect.state = UnackedMessage.State.WAITING;
    suspect.ackDeadlineNanos = subscription.services().nanos();
    suspect.sinceNanos = suspect.setAside ? suspect.sinceNanos : suspect.ackDeadlineNanos;
    suspect.setAside = true;
    subscription.suspects.add(suspect);
  }

  private @Nullable UnackedMessage next(ConsumerState consumer) {
    while (true) {
      UnackedMessage best = UnackedMessage.lower(returned.peek(), lanes.peek(consumer));
      UnackedMessage kept = held.peekFirst();
      if (kept != null && (best == null || kept.offset < best.offset)) {
        String key = subscription.laneKey(kept.message);
        if (key != null && !lanes.passes(key, consumer)) {
          lanes.add(held.removeFirst(), key);
          continue;
        }
        best = kept;
      }
      if (best == null) {
        return null;
      }
      boolean settled = best.state == UnackedMessage.State.SETTLED;
      Outcome ended = settled ? null : DropRules.of(best);
      if (!settled && ended == null) {
        return best;
      }
      remove(best);
      if (ended != null) {
        drop(best, ended);
      }
    }
  }

  private void drop(UnackedMessage unacked, Outcome why) {
    if (why == Outcome.EXPIRED) {
      cursor.counters.countExpired();
    }
    taken.settle(unacked, why);
  }

  /** Delivers an admitted entry; returns false if the sink refuses it. */
  boolean offer(UnackedMessage unacked, ConsumerState consumer, DeliverySink sink) {
    QoS qos = unacked.message.qos().min(consumer.qos);

    if (!sink.accept(cursor, unacked.offset, unacked.attempt + 1, qos, unacked.message)) {
      consumer.cancelReservation();
      return false;
    }
    remove(unacked);
    consumer.role.took(unacked.message.size(), qos);
    if (unacked.isSuspect()) {
      subscription.consumers.suspectLeftQueue();
    }
    if (unacked.released) {
      subscription.consumers.deliveredAgain();
    } else {
      cursor.counters.countDelivered(1);
    }
    if (unacked.attempt > 0 && !unacked.released) {
      cursor.counters.redelivered++;
    }
    unacked.released = false;
    if (qos == QoS.AT_MOST_ONCE) {
      taken.settle(unacked, Outcome.ACKNOWLEDGED);
    } else {
      taken.markInFlight(unacked, consumer);
    }
    return true;
  }

  /** Removes a pending entry from its queue, where it is usually the first. */
  private void remove(UnackedMessage unacked) {
    if (held.peekFirst() == unacked) {
      held.removeFirst();
    } else if (returned.peek() == unacked) {
      returned.poll();
    } else if (unacked.lane != null) {
      lanes.leave(unacked, false);
    } else if (!cursor.outOfTurn.isAhead(unacked.offset) && !returned.remove(unacked)) {
      held.remove(unacked);
    }
  }

  /** Settles the entries before an offset that the overflow policy has kept. */
  void settleHeldBefore(long offset, Outcome outcome) {
    while (!held.isEmpty() && held.getFirst().offset < offset) {
      taken.settle(held.removeFirst(), outcome);
    }
  }

  boolean removeHeld(UnackedMessage unacked) {
    return held.remove(unacked);
  }

  void clear() {
    returned.clear();
    held.clear();
  }
}
