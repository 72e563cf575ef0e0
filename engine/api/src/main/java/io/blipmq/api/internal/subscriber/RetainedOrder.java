package io.blipmq.api.internal.subscriber;

import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.Warnings;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Recognizes a change of a retained value that comes again after a newer one: the broker repeats an
 * unacknowledged change after a retry, a deadline or a reconnect. Thread-safe.
 */
final class RetainedOrder {
  /** A change that has become a dead letter never comes again, so the oldest are forgotten. */
  private static final int MAX_REMEMBERED = 65_536;

  private record Change(String topic, int partition, long offset, long createdMillis) {
    Change(Delivery one) {
      this(one.topic(), one.partition(), one.offset(), one.message().createdMillis());
    }

    /** Returns whether a replay that has reached this change is yet to pass the other. */
    boolean leadsTo(Change other) {
      return partition == other.partition
          && offset <= other.offset
          && createdMillis <= other.createdMillis;
    }
  }

  /** The newest change of each topic, until it is acknowledged. */
  @GuardedBy("this")
  private final SequencedMap<String, Change> newest = new LinkedHashMap<>();

  @GuardedBy("this")
  private final SequencedSet<Change> superseded = new LinkedHashSet<>();

  private final AtomicBoolean warned = new AtomicBoolean();

  /** Notes a delivery for a receiver; returns false if the receiver must not get it. */
  synchronized boolean admit(Delivery delivery) {
    boolean current = delivery.isRetained();
    if (!current && !RetainedTopics.isChange(delivery.message())) {
      return true;
    }
    var change = new Change(delivery);
    if (!current && superseded.contains(change)) {
      return false;
    }
    Change older = newest.remove(delivery.topic());
    if (older != null && (current || !change.leadsTo(older))) {
      superseded.add(older);
    }
    if (delivery.message().qos() == QoS.AT_LEAST_ONCE) {
      newest.put(delivery.topic(), change);
    }
    if (superseded.size() > MAX_REMEMBERED) {
      superseded.removeFirst();
    }
    if (newest.size() > MAX_REMEMBERED) {
      newest.pollFirstEntry();
    }
    return true;
  }

  /** Warns of the first change that was not admitted. Call it without a lock. */
  void skipped(Delivery change) {
    if (!warned.getAndSet(true)) {
      Warnings.warn(
          RetainedOrder.class,
          "event=retained_change_skipped topic=%s offset=%s"
                  .formatted(Printable.value(change.topic()), change.offset())
              + " an unacknowledged change is not retried, because a newer value has arrived; to"
              + " handle every change, use a listener whose handler throws, or a group");
    }
  }

  synchronized void acknowledged(Delivery delivery) {
    if (!delivery.isRetained()) {
      var change = new Change(delivery);
      newest.remove(delivery.topic(), change);
      superseded.remove(change);
    }
  }

  synchronized void clear() {
    newest.clear();
    superseded.clear();
  }
}
