package io.blipmq.core.delivery;

import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The suspects that wait for an idle worker, in a group that keeps its leases. They block only
 * their own keys. Guarded by the subscription's lock.
 *
 * <p>Workers of a busy group are never idle. So one of them, the <i>volunteer</i>, gets nothing
 * until it can take a suspect. It may have a very long job, so another worker relieves it after an
 * ack deadline, and each further turn lasts twice as long.
 */
final class WaitingSuspects {
  private final Subscription subscription;
  final Set<UnackedMessage> waiting = new LinkedHashSet<>();
  private @Nullable Isolation volunteer;
  private long sinceNanos;
  private long turnNanos;

  WaitingSuspects(Subscription subscription) {
    this.subscription = subscription;
  }

  boolean isEmpty() {
    return waiting.isEmpty();
  }

  /** Adds a waiting entry that has no timer. */
  void add(UnackedMessage suspect) {
    if (waiting.isEmpty()) {
      subscription.dispatcher.signalAll();
    }
    waiting.add(suspect);
  }

  /** Removes an entry whose wait has ended, if it is here. */
  void remove(UnackedMessage unacked) {
    if (!waiting.isEmpty() && waiting.remove(unacked)) {
      turnNanos = 0;
      relieve(null);
    }
  }

  /** Returns whether a consumer has yet to find out if it can take a suspect. */
  boolean concern(ConsumerState consumer) {
    return !waiting.isEmpty() && (consumer.isolation == null || !consumer.isolation.isBlocked());
  }

  /**
   * Delivers the suspects that a consumer may take, or marks it as having refused one.
   *
   * @param topic the only topic to take from; null for all
   */
  int deliver(Poller poller, DeliverySink sink, int max, @Nullable String topic) {
    int taken = 0;
    ConsumerState consumer = poller.consumer;
    while (taken < max && !waiting.isEmpty()) {
      UnackedMessage next =
          waiting.stream().filter(one -> poller.reads(one.cursor, topic)).findFirst().orElse(null);
      if (next == null) {
        break;
      }
      Cursor cursor = next.cursor;
      if (DropRules.of(next) != null) {
        cursor.taken().requeue(next);
        continue;
      }
      Refusal refusal =
          subscription.admission.admit(
              DeliveryAdmission.Source.PENDING, cursor, next.message, next, consumer);
      if (refusal != null) {
        consumer.refusedSuspect = refusal == Refusal.SUSPECT && volunteers(consumer);
        break;
      }
      // Go through the queue, which also applies the key order.
      consumer.cancelReservation();
      cursor.taken().requeue(next);
      cursor.refused = false;
      taken += cursor.pending().deliver(consumer, sink, 1);
      if (cursor.refused || waiting.contains(next)) {
        break;
      }
    }
    return taken;
  }

  /** Returns whether a consumer that was refused a suspect must wait for it. */
  boolean volunteers(ConsumerState consumer) {
    long now = subscription.services().nanos();
    boolean absent = volunteer == null || volunteer.holdsNothing();
    if (volunteer != consumer.isolation && (absent || now - sinceNanos >= turnNanos)) {
      turnNanos =
          Math.max(
              subscription.settings().ackDeadline().toNanos(), absent ? turnNanos : 2 * turnNanos);
      sinceNanos = now;
      relieve(consumer.isolation);
    }
    return volunteer == consumer.isolation;
  }

  private void relieve(@Nullable Isolation next) {
    if (volunteer != null && (next == null || !volunteer.holdsNothing())) {
      volunteer.wake();
    }
    volunteer = next;
  }
}
