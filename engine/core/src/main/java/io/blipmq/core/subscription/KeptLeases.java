package io.blipmq.core.subscription;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.internal.WorkTracker;
import io.blipmq.core.attempt.AttemptStore;
import io.blipmq.core.attempt.AttemptTable;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.attempt.Holder;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.port.MessageLog;
import io.blipmq.core.subscription.ConsumerState.Running;
import io.blipmq.core.topic.Chunk;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.ReadPosition;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Carries a group's deliveries across a restart or a change of leader. Guarded by the
 * subscription's lock.
 *
 * <p>A group that keeps its leases writes the holder of each delivery to the {@link AttemptStore}
 * before the worker gets the message. After a restart, each such entry becomes a lease of the same
 * owner with a new deadline, since no worker could extend one while the broker was down. A
 * connection is an owner too, and its worker takes its leases over when it subscribes again.
 *
 * <p>An entry stays when a connection closes with the message in flight, because a shutdown closes
 * connections in just that way. At worst, a restart then delays that message by one deadline.
 *
 * <p>In any group, a client with a receipt can regain its lease if nobody else holds the message,
 * and the receipt is not known to be used.
 */
final class KeptLeases {
  private static final String CONNECTIONS = "workers from before the start";

  private record Place(Cursor cursor, long offset) {}

  private final Subscription subscription;
  private long startNanos;

  /** Whether {@link #readAll} still has to process the entries that were recovered at startup. */
  private boolean unread;

  /** Completes when {@link #readAll} has turned the recovered entries into leases. */
  private CompletableFuture<@Nullable Void> allRead = CompletableFuture.completedFuture(null);

  private boolean restoring;

  /** Counts the consumers that have an owner name, to make those names unique. */
  private int named;

  KeptLeases(Subscription subscription) {
    this.subscription = subscription;
  }

  // ---- recording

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
      subscription.failureLog().leaseNotRecorded(unacked);
    }
  }

  /** Records that no worker holds a message, because its delivery was cancelled. */
  void neverSent(UnackedMessage unacked) {
    if (!subscription.hasEnded()) {
      unacked.storeWait(0);
    }
  }

  /** Records that a recorded delivery has come back without a failure. */
  void returned(UnackedMessage unacked) {
    ConsumerState consumer = Objects.requireNonNull(unacked.consumer);
    AttemptTable table = unacked.cursor.attempts;
    boolean mayStillRun =
        subscription.hasEnded() || (consumer.ended != null && consumer.role.owner() == null);
    if (table != null && !mayStillRun && table.isHeld(unacked.offset)) {
      unacked.useReceipt();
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

  // ---- after a restart

  /** Notes that the journal has been replayed. */
  void started() {
    startNanos = subscription.services().nanos();
    unread = true;
  }

  /** Returns the status of a lease that has not been restored yet, or null if it has expired. */
  @Nullable MessageStatus status(Holder holder, int attempt) {
    long now = subscription.services().nanos();
    long due = dueNanos(holder, now);
    return due <= now || !subscription.keepsLeases()
        ? null
        : new MessageStatus.InFlight(
            holder.peer(),
            attempt,
            Duration.ofNanos(now - startNanos),
            Duration.ofNanos(due - now));
  }

  private long dueNanos(Holder holder, long now) {
    long due = startNanos + TimeUnit.MILLISECONDS.toNanos(holder.deadlineMillis());
    long extension = holder.untilMillis() - subscription.services().millis();
    return extension > 0 ? Math.max(due, now + TimeUnit.MILLISECONDS.toNanos(extension)) : due;
  }

  /**
   * Leases a message to its former holder again; returns false if it has none, or if that lease has
   * expired.
   */
  boolean restore(UnackedMessage unacked) {
    Holder holder = unacked.cursor.requireAttempts().holders().remove(unacked.offset);
    if (holder == null) {
      return false;
    }
    long now = subscription.services().nanos();
    long due = dueNanos(holder, now);
    if (due <= now || !subscription.keepsLeases()) {
      return false;
    }
    LeaseOwner owner = subscription.leases(holder.peer()).returningOwner(holder.owner());
    restoring = true;
    try {
      owner.restore(unacked);
    } finally {
      restoring = false;
    }
    AckDeadlines deadlines = owner.consumer.inFlight;
    deadlines.remove(unacked);
    unacked.sinceNanos = startNanos;
    unacked.ackDeadlineNanos = due;
    unacked.extendedToNanos = due;
    deadlines.add(unacked);
    return true;
  }

  /**
   * Restores all leases, so that their owners find them. Otherwise each would be restored only when
   * the cursor comes to it.
   */
  CompletableFuture<@Nullable Void> readAll() {
    if (unread) {
      unread = false;
      Queue<Place> places = new ArrayDeque<>();
      for (Cursor cursor : subscription.cursors()) {
        if (cursor.attempts != null) {
          cursor
              .attempts
              .holders()
              .keySet()
              .forEach(offset -> places.add(new Place(cursor, offset)));
        }
      }
      allRead = new CompletableFuture<>();
      readNext(places);
    }
    return allRead;
  }

  private void readNext(Queue<Place> places) {
    for (Place next = places.poll(); next != null; next = places.poll()) {
      Place place = next;
      CompletableFuture<@Nullable Message> message =
          // If the read fails, the cursor reaches the message later, or reports it as lost.
          read(place.cursor().partition(), place.offset()).exceptionally(failure -> null);
      if (!message.isDone()) {
        var ignored =
            message.thenAccept(read ->
                whenFree(() -> {
                  enter(place, read);
                  readNext(places);
                }));
        return;
      }
      enter(place, message.join());
    }
    CompletableFuture<@Nullable Void> done = allRead;
    subscription.lock.later(() -> done.complete(null));
  }

  private void enter(Place place, @Nullable Message message) {
    if (message != null && isLive(place.cursor())) {
      place.cursor().taken.restoreAhead(place.offset(), message);
    }
  }

  private boolean isLive(Cursor cursor) {
    return !subscription.hasEnded() && subscription.cursor(cursor.partition()) == cursor;
  }

  private void whenFree(Runnable action) {
    subscription.lock.later(() -> subscription.lock.run(action));
  }

  // ---- workers that come back

  /** See {@link ConsumerState#resume}. Any thread. */
  CompletableFuture<List<Integer>> resume(ConsumerState consumer, List<Running> running) {
    return subscription
        .lock
        .call(this::readAll)
        .thenApply(ignored -> subscription.lock.call(() -> takeOver(consumer, running)));
  }

  private List<Integer> takeOver(ConsumerState consumer, List<Running> running) {
    List<Integer> resumed = new ArrayList<>();
    Set<LeaseOwner> former = new HashSet<>();
    for (Running one : running) {
      Cursor cursor = subscription.cursor(one.topic(), one.partition());
      UnackedMessage unacked = cursor == null ? null : cursor.taken.findDelivered(one.offset());
      Lease lease = unacked == null ? null : unacked.lease;
      if (consumer.ended == null
          && unacked != null
          && lease != null
          && lease.attempt() == one.attempt()
          && lease.owner.leases.terms().peer().equals(CONNECTIONS)) {
        former.add(lease.owner);
        long due = lease.owner.consumer.inFlight.dueNanos(unacked);
        unacked.cursor.taken.transfer(unacked, consumer);
        unacked.started = true;
        unacked.extendedToNanos = due;
        extended(unacked);
        resumed.add(unacked.cursor.id());
      } else {
        resumed.add(0);
      }
    }
    former.forEach(owner -> owner.consumer.close());
    return resumed;
  }

  /** See {@link Leases#resume}. Any thread. */
  CompletableFuture<?> resume(
      Leases leases, String owner, Partition partition, long offset, Predicate<Message> same) {
    if (!subscription.lock.call(() -> isFree(subscription.cursor(partition), offset, owner))) {
      return CompletableFuture.completedFuture(false);
    }
    return read(partition, offset)
        .thenAccept(message ->
            subscription.lock.run(() -> {
              Cursor cursor = subscription.cursor(partition);
              if (message != null
                  && cursor != null
                  && same.test(message)
                  && isFree(cursor, offset, owner)) {
                leases.returningOwner(owner).takeAt(cursor, offset, message);
              }
            }));
  }

  /** Whether a message is unsettled and not in flight, and this owner was not its last holder. */
  private boolean isFree(@Nullable Cursor cursor, long offset, String owner) {
    if (cursor == null || subscription.hasEnded() || isUsed(cursor, offset, owner)) {
      return false;
    }
    UnackedMessage unacked = cursor.taken.findDelivered(offset);
    if (unacked == null) {
      return !cursor.isSettled(offset);
    }
    ConsumerRole.Owner last = unacked.consumer == null ? null : unacked.consumer.role.owner();
    return unacked.state != UnackedMessage.State.IN_FLIGHT
        && (last == null || !last.name().equals(owner));
  }

  /**
   * Whether an owner from before the restart has already returned the message. Only the last such
   * owner is stored, but no other can hold a message that has not been delivered since.
   */
  private boolean isUsed(Cursor cursor, long offset, String owner) {
    Attempts row = cursor.storedAttempts(offset);
    if (row == null || !row.wasReturned()) {
      return false;
    }
    boolean undelivered =
        subscription.keepsLeases()
            ? !cursor.requireAttempts().isHeld(offset)
            : row.waitMillis(subscription.services().clock()) > 0;
    return row.wasReturnedBy(owner) || (undelivered && !row.overdue);
  }

  /** Reads one message from memory or from the journal; null if there is none at that offset. */
  private static CompletableFuture<@Nullable Message> read(Partition partition, long offset) {
    ReadPosition place = partition.resume(offset);
    Chunk chunk = place.chunk();
    if (place.offset() != offset || offset >= partition.visible()) {
      return CompletableFuture.completedFuture(null);
    }
    if (chunk != null) {
      return CompletableFuture.completedFuture(chunk.message(offset));
    }
    CompletableFuture<@Nullable Message> message = new CompletableFuture<>();
    partition.read(
        offset,
        offset + 1,
        0,
        1,
        new MessageLog.PageListener() {
          @Override
          public void read(LogPage page) {
            message.complete(page.size() == 0 ? null : page.message(0));
          }

          @Override
          public void failed(BlipException reason) {
            message.completeExceptionally(reason);
          }
        });
    return message;
  }
}
