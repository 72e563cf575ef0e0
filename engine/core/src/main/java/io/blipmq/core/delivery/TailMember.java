package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.tail.LightMessage;
import io.blipmq.core.delivery.tail.Tail;
import io.blipmq.core.delivery.tail.TailEntry;
import io.blipmq.core.delivery.tail.TailLink;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.delivery.tail.TailPath;
import io.blipmq.core.delivery.tail.TailPosition;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.DropReason;
import io.blipmq.core.topic.memory.MemoryPressure;

/**
 * Delivers a subscription's messages from a tail. Guarded by the subscription's lock, which the
 * tail's calls take.
 *
 * <p>It makes only plain first deliveries. Wherever another rule may apply, such as a TTL, the
 * capacity or overtaking, it hands the partition to a cursor; see {@link TailCursors}.
 */
final class TailMember extends TailPosition {
  /** One poll makes at most this many cursors, because its thread serves other clients too. */
  private static final int CURSORS_PER_POLL = 256;

  final Subscription subscription;
  final TailMemberships memberships;
  final TailCursors cursors;

  /** Whether the last delivery ended the poll: for lack of room or credit, or to yield. */
  boolean refused;

  TailMember(Tail tail, Subscription subscription, TailMemberships memberships) {
    super(tail);
    this.subscription = subscription;
    this.memberships = memberships;
    this.cursors = new TailCursors(this);
  }

  /**
   * Delivers up to {@code max} messages. Returns after it has made a cursor, which changes the
   * merge.
   */
  int deliver(ConsumerState consumer, DeliverySink sink, int max, ArrivalMerge merge) {
    refused = false;
    if (parkedCount() > 0) {
      refused = !admits(consumer, 1);
      if (!refused) {
        unpark(consumer);
      }
      return 0;
    }
    int taken = 0;
    for (TailLink entry = peek(); taken < max && entry != null; entry = peek()) {
      if (entry.arrival > merge.limit()) {
        break;
      }
      Step step =
          switch (entry) {
            case TailEntry own -> step(own, consumer, sink, merge);
            case LightMessage light -> offer(light, consumer, sink);
          };
      if (step == Step.STOP) {
        break;
      }
      taken += step == Step.DELIVERED ? 1 : 0;
      advance(entry);
    }
    if (taken > 0) {
      Blocking.reached(TailPath.DELIVERED_FROM_TAIL);
    }
    return taken;
  }

  private void unpark(ConsumerState consumer) {
    int step = subscription.services().environment().limit(CURSORS_PER_POLL);
    int count = memberships.turn.isLocal() ? parkedCount() : Math.min(parkedCount(), step);
    if (memberships.turn.take(parkedCount(), count)) {
      parked(count).forEach(cursors::require);
      if (parkedCount() > 0) {
        refused = true;
        consumer.signalPollers();
      }
    }
  }

  private enum Step {
    DELIVERED,
    FILTERED,
    STOP
  }

  private Step step(
      TailEntry entry, ConsumerState consumer, DeliverySink sink, ArrivalMerge merge) {
    if (!entry.isReadable()) {
      if (merge.isOvertaken(this, entry) && handOver(entry)) {
        Blocking.reached(TailPath.OVERTOOK_IN_TAIL);
      }
      return Step.STOP;
    }
    return entry.journaled && merge.isOvertaking() ? Step.STOP : offer(entry, consumer, sink);
  }

  private Step offer(LightMessage light, ConsumerState consumer, DeliverySink sink) {
    Message message = light.message(light.offset);
    if (!subscription.wants(false, message)) {
      return Step.FILTERED;
    }
    Outcome ended = light.whyEnded();
    if (ended != null) {
      missed(ended);
      return Step.FILTERED;
    }
    memberships.offeredArrival = light.arrival;
    if (!send(light, light.offset, QoS.AT_MOST_ONCE, message, consumer, sink)) {
      return Step.STOP;
    }
    Blocking.reached(TailPath.DELIVERED_LIGHT);
    return Step.DELIVERED;
  }

  /** Counts and tells the loss of a light message, which a rule of its woken topic has ended. */
  private void missed(Outcome outcome) {
    Blocking.reached(TailPath.ENDED_LIGHT);
    DropReason reason = CursorCounters.dropReason(outcome);
    if (reason != null) {
      subscription.services().tally().dropped(reason, 1);
    }
    SubscriberState state = subscription.subscriber;
    if (state != null) {
      state.gaps.ended(outcome);
    }
  }

  private Step offer(TailEntry entry, ConsumerState consumer, DeliverySink sink) {
    TailPartition source = entry.source;
    long offset = offsetIn(entry);
    Message message = entry.message(offset);
    long deadline = entry.deadlineNanos(offset);
    QoS qos = message.qos().min(consumer.qos);
    boolean settles = qos == QoS.AT_LEAST_ONCE;
    TailWindow window = memberships.window;
    if (mayHaveEnded(source, offset, deadline) || (settles && window.needsCursor(consumer))) {
      handOver(entry);
      return Step.STOP;
    }
    if (!subscription.wants(false, message)) {
      cursors.counters.countFiltered(source);
      return Step.FILTERED;
    }
    if (settles && window.isFull()) {
      memberships.turn.pause(Refusal.MEMORY);
      return Step.STOP;
    }
    memberships.offeredArrival = entry.arrival;
    if (!send(cursors.named(source), offset, qos, message, consumer, sink)) {
      return Step.STOP;
    }
    source.countDelivered();
    if (settles) {
      window.add(this, source, consumer, new TailWindow.Unsettled(offset, message, deadline));
    } else {
      cursors.counters.countDelivered(source);
    }
    return Step.DELIVERED;
  }

  private boolean send(
      DeliverySource source,
      long offset,
      QoS qos,
      Message message,
      ConsumerState consumer,
      DeliverySink sink) {
    refused = !admits(consumer, message.size()) || !sink.accept(source, offset, 1, qos, message);
    if (!refused) {
      consumer.role.took(message.size(), qos);
      subscription.admission.delivered();
    }
    return !refused;
  }

  /** Returns when its first unread message in a partition became visible; 0 if that is unknown. */
  long firstVisibleMillis(TailPartition source) {
    TailEntry entry = firstUnread(source);
    return entry != null && entry.isReadable() ? entry.message(offsetIn(entry)).visibleMillis() : 0;
  }

  private boolean mayHaveEnded(TailPartition source, long offset, long deadlineNanos) {
    return source.exceedsLimits(offset)
        || (deadlineNanos != 0 && subscription.services().nanos() >= deadlineNanos);
  }

  private boolean admits(ConsumerState consumer, int bytes) {
    if (subscription.admission.ofGroup() != null) {
      return false;
    }
    consumer.role.offered();
    return subscription.admission.ofConsumer(consumer, bytes) == null;
  }

  /** Gives an entry's partition to a cursor; false if it has to wait for its turn. */
  private boolean handOver(TailEntry entry) {
    boolean allowed = memberships.turn.take(1);
    if (allowed) {
      cursors.require(entry.source);
    }
    return allowed;
  }

  // ---- called by the tail

  @Override
  protected void wake() {
    subscription.lock.run(memberships.turn::resume);
  }

  @Override
  protected void fellBehind(TailPartition source, MemoryPressure pressure) {
    subscription.lock.leave(() -> {
      TailEntry unread = subscription.hasEnded() ? null : firstUnread(source);
      Cursor cursor = unread == null ? null : cursors.forRule(unread, pressure);
      if (cursor != null) {
        new CursorUpkeep(cursor).run(pressure);
      }
    });
  }

  @Override
  protected void storedInMemoryOnly(TailPartition source) {
    subscription.lock.leave(() -> {
      if (!subscription.hasEnded() && !source.isClosing() && isParked(source)) {
        cursors.requireUnlessRationed(source);
      }
    });
  }

  @Override
  protected boolean giveWay(TailPartition source) {
    return subscription.lock.call(() -> {
      boolean behind = !subscription.hasEnded() && firstUnread(source) != null;
      if (behind) {
        cursors.requireUnlessRationed(source);
      }
      return behind;
    });
  }

  @Override
  protected void purged(TailPartition source) {
    subscription.lock.run(() -> {
      TailMemberships.Pair pair = subscription.pair(source.partition());
      if (pair != null
          && pair.source() == source
          && !hasLeft()
          && !hasCursor(source)
          && position(source) < source.partition().purged()) {
        cursors.require(source);
      }
    });
  }

  @Override
  protected void closing(TailPartition source) {
    subscription.lock.run(() -> {
      if (subscription.hasEnded()) {
        return;
      }
      if (cursors.isFinished(source)) {
        Blocking.reached(TailPath.FINISHED_WITHOUT_CURSOR);
      } else {
        cursors.require(source);
      }
    });
  }

  @Override
  protected void closed(TailPartition source) {
    subscription.lock.run(() -> {
      forget(source);
      cursors.counters.clear(source);
    });
  }
}
