package io.blipmq.core.delivery;

import io.blipmq.api.internal.WorkTracker;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.delivery.attempt.AttemptTable;
import io.blipmq.core.delivery.attempt.Holder;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * Writes the holder of each delivery to the journal, in a group that keeps its leases across a
 * restart. Guarded by the subscription's lock.
 *
 * <p>An entry stays when a connection closes with the message in flight, because a shutdown closes
 * connections in just that way. At worst, a restart then delays that message by one deadline.
 */
final class DeliveryRecorder {
  static final String CONNECTIONS = "workers from before the start";

  private boolean restoring;

  /** Counts the consumers that have an owner name, to make those names unique. */
  private int named;

  private final Subscription subscription;

  DeliveryRecorder(Subscription subscription) {
    this.subscription = subscription;
  }

  /** Runs an action whose deliveries the journal already has. */
  void unrecorded(Runnable restore) {
    restoring = true;
    try {
      restore.run();
    } finally {
      restoring = false;
    }
  }

  /** Whether a consumer belongs to a network connection, whose worker may outlive the broker. */
  boolean isConnection(ConsumerState consumer) {
    return subscription.attempts() != null
        && consumer.role == consumer.connection
        && !consumer.connection.isEmbedded();
  }

  /** Records the holder of a message that was delivered or transferred to another consumer. */
  void delivered(UnackedMessage unacked) {
    if (!subscription.keepsLeases() || restoring) {
      return;
    }
    AttemptStore store = subscription.attempts();
    ConsumerState consumer = Objects.requireNonNull(unacked.consumer);
    if (store == null || consumer.connection.isEmbedded()) {
      return;
    }
    ConsumerRole.Owner owner = consumer.role.owner();
    long extension = extensionNanos(unacked);
    var holder =
        new Holder(
            owner == null ? CONNECTIONS : owner.peer(),
            owner == null ? name(consumer) : owner.name(),
            TimeUnit.NANOSECONDS.toMillis(deadlineNanos(consumer)),
            extension <= 0
                ? 0
                : subscription.services().millis() + TimeUnit.NANOSECONDS.toMillis(extension));
    if (!unacked.storeDelivery(holder)) {
      subscription.failureLog().leaseNotRecorded(unacked.cursor.topic(), unacked.offset);
    }
  }

  /** Records that no worker holds a message, because its delivery was cancelled. */
  void neverSent(UnackedMessage unacked) {
    if (!subscription.hasEnded()) {
      unacked.storeWait(0);
    }
  }

  /** Records that a recorded delivery or a released lease has come back without a failure. */
  void returned(UnackedMessage unacked) {
    ConsumerState consumer = Objects.requireNonNull(unacked.consumer);
    AttemptTable table = unacked.cursor.attempts;
    boolean mayStillRun =
        subscription.hasEnded() || (consumer.ended != null && consumer.role.owner() == null);
    boolean released = unacked.released && consumer.role.owner() != null;
    if (!mayStillRun && (released || (table != null && table.isHeld(unacked.offset)))) {
      unacked.leaseEnded(false);
      unacked.storeWait(0);
    }
  }

  /**
   * Returns a consumer's unique owner name. The connection's address is not enough: consumers may
   * share a connection, and each claims its own deliveries after a restart.
   */
  private String name(ConsumerState consumer) {
    if (consumer.connection.keptName == null) {
      consumer.connection.keptName =
          consumer.peer() + " " + subscription.services().millis() + " " + ++named;
    }
    return consumer.connection.keptName;
  }

  /** Records an extension if it exceeds the ack deadline, which a restart renews anyway. */
  void extended(UnackedMessage unacked) {
    if (subscription.keepsLeases()
        && extensionNanos(unacked) > deadlineNanos(Objects.requireNonNull(unacked.consumer))) {
      delivered(unacked);
    }
  }

  private long extensionNanos(UnackedMessage unacked) {
    Long until = unacked.extendedToNanos;
    long nanos = until == null ? 0 : until - subscription.services().nanos();
    // A listener extends a waiting job until it starts. That must end with the connection, or a
    // worker that is gone after a restart would block the job's key for a month.
    boolean untilStarted =
        nanos > WorkTracker.UNTIL_STARTED.minusDays(1).toNanos()
            && Objects.requireNonNull(unacked.consumer).role.owner() == null;
    return untilStarted ? 0 : nanos;
  }

  /**
   * Returns the deadline to record. A consumer without one relies on its connection closing, but no
   * connection survives a restart, so it gets the group's deadline.
   */
  private long deadlineNanos(ConsumerState consumer) {
    return consumer.inFlight.disabled
        ? subscription.settings().ackDeadline().toNanos()
        : consumer.inFlight.deadlineNanos();
  }
}
