package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.ConsumerState.Running;
import io.blipmq.core.delivery.attempt.AttemptStore;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.attempt.Holder;
import io.blipmq.core.port.LogPage;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.LogReads;
import io.blipmq.core.topic.PageRequest;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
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
 * <p>In any group, a client with a receipt can regain its lease if nobody else holds the message,
 * and its {@link LeaseClaim} holds.
 */
public final class KeptLeases {

  private record Place(Cursor cursor, long offset) {}

  private final Subscription subscription;
  private final Map<String, Leases> byPeer = new HashMap<>(0);
  private long startNanos;

  /** Whether {@link #readAll} still has to process the entries that were recovered at startup. */
  private boolean unread;

  /** Completes when {@link #readAll} has turned the recovered entries into leases. */
  private CompletableFuture<@Nullable Void> allRead = CompletableFuture.completedFuture(null);

  KeptLeases(Subscription subscription) {
    this.subscription = subscription;
  }

  /** Returns a subscription's instance. */
  public static KeptLeases of(Subscription subscription) {
    return subscription.keptLeases;
  }

  /** Returns a protocol's leases, and creates them if the protocol has not asked for them yet. */
  Leases leases(String peer) {
    return byPeer.computeIfAbsent(
        peer, absent -> new Leases(subscription, peer, subscription::defaults));
  }

  // ---- after a restart

  /** Notes that the journal has been replayed. */
  void started() {
    startNanos = subscription.services().nanos();
    unread = true;
    // If no worker comes, the end of these leases must still be recorded.
    subscription.cursors().stream()
        .filter(cursor -> cursor.attempts != null)
        .flatMap(cursor -> cursor.requireAttempts().holders().values().stream())
        .mapToLong(holder -> dueNanos(holder, startNanos))
        .min()
        .ifPresent(due -> subscription.services().timers().schedule(new FirstDeadline(), due));
  }

  /** Restores the leases when the first of them expires. */
  private final class FirstDeadline extends Timeout {
    @Override
    protected void fire() {
      subscription.lock.run(() -> {
        if (!subscription.hasEnded()) {
          var ignored = readAll();
        }
      });
    }
  }

  /** Returns the time since the journal was replayed, when all deadlines began again. */
  Duration sinceStart() {
    return Duration.ofNanos(subscription.services().nanos() - startNanos);
  }

  /** Returns the time left of a lease that has not been restored yet; zero if it has expired. */
  Duration left(Holder holder) {
    long now = subscription.services().nanos();
    return Duration.ofNanos(
        subscription.keepsLeases() ? Math.max(0, dueNanos(holder, now) - now) : 0);
  }

  private long dueNanos(Holder holder, long now) {
    long due = startNanos + TimeUnit.MILLISECONDS.toNanos(holder.deadlineMillis());
    long extension = holder.untilMillis() - subscription.services().millis();
    return extension > 0 ? Math.max(due, now + TimeUnit.MILLISECONDS.toNanos(extension)) : due;
  }

  /** Leases a message to its former holder; false if it has none any more. */
  boolean restore(UnackedMessage unacked) {
    Holder holder = unacked.cursor.requireAttempts().holders().remove(unacked.offset);
    if (holder == null) {
      return false;
    }
    long now = subscription.services().nanos();
    long due = dueNanos(holder, now);
    if (due <= now || !subscription.keepsLeases()) {
      // Record the end of the lease, or the next restart would renew it.
      Attempts row = Objects.requireNonNull(unacked.cursor.storedAttempts(unacked.offset));
      row.deadlinePassed();
      unacked.cursor.requireAttempts().store(row, 0);
      return false;
    }
    LeaseOwner owner = leases(holder.peer()).returningOwner(holder.owner());
    subscription.deliveries.unrecorded(() -> owner.restore(unacked));
    AckDeadlines deadlines = owner.consumer.inFlight;
    deadlines.remove(unacked);
    unacked.sinceNanos = startNanos;
    unacked.ackDeadlineNanos = due;
    unacked.extendedToNanos = due;
    deadlines.add(unacked);
    return true;
  }

  /** Restores all leases, and completes when that is done. Any thread. */
  public CompletableFuture<?> restored() {
    return subscription.lock.call(this::readAll);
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
      var message =
          // If the read fails, the cursor reaches the message later, or reports it as lost.
          read(place.cursor().partition(), place.offset()).exceptionally(why -> Optional.empty());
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

  private void enter(Place place, Optional<Message> message) {
    if (message.isPresent() && isLive(place.cursor())) {
      place.cursor().outOfTurn().restoreAhead(place.offset(), message.get());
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
    return restored()
        .thenApply(ignored -> subscription.lock.call(() -> takeOver(consumer, running)));
  }

  private List<Integer> takeOver(ConsumerState consumer, List<Running> running) {
    List<Integer> resumed = new ArrayList<>();
    Set<LeaseOwner> former = new HashSet<>();
    for (Running one : running) {
      Cursor cursor = subscription.cursor(one.topic(), one.partition());
      UnackedMessage unacked = cursor == null ? null : cursor.taken().findDelivered(one.offset());
      Lease lease = unacked == null ? null : unacked.lease;
      if (consumer.ended == null
          && unacked != null
          && lease != null
          && lease.attempt() == one.attempt()
          && lease.owner.leases.terms().peer().equals(DeliveryRecorder.CONNECTIONS)) {
        former.add(lease.owner);
        long due = lease.owner.consumer.inFlight.dueNanos(unacked);
        unacked.cursor.taken().transfer(unacked, consumer);
        unacked.started = true;
        unacked.extendedToNanos = due;
        subscription.deliveries.extended(unacked);
        resumed.add(unacked.cursor.id());
      } else {
        resumed.add(0);
      }
    }
    former.forEach(owner -> owner.consumer.close());
    return resumed;
  }

  /** See {@link Leases#resume}. Any thread. */
  CompletableFuture<?> resume(Leases leases, Partition partition, LeaseClaim claim) {
    if (!subscription.lock.call(() -> isFree(subscription.cursor(partition), claim))) {
      return CompletableFuture.completedFuture(false);
    }
    return read(partition, claim.offset())
        .thenAccept(message ->
            subscription.lock.run(() -> {
              Cursor cursor = subscription.cursor(partition);
              if (message.isPresent()
                  && cursor != null
                  && claim.holds(cursor, message.get())
                  && isFree(cursor, claim)) {
                leases.returningOwner(claim.owner()).takeAt(cursor, claim.offset(), message.get());
              }
            }));
  }

  /** Whether a message is unsettled and not in flight, and the claimant was not its last holder. */
  private boolean isFree(@Nullable Cursor cursor, LeaseClaim claim) {
    long offset = claim.offset();
    if (cursor == null || subscription.hasEnded()) {
      return false;
    }
    if (!claim.acknowledges()
        && subscription.keepsLeases()
        && subscription.admission.isAtRunningLimit()
        && !cursor.recovery().isLeasedUnread(offset)) {
      return false;
    }
    UnackedMessage unacked = cursor.taken().findDelivered(offset);
    if (unacked == null) {
      return !cursor.isSettled(offset);
    }
    ConsumerRole.Owner last = unacked.consumer == null ? null : unacked.consumer.role.owner();
    return unacked.state != EntryState.IN_FLIGHT
        && (last == null || !last.name().equals(claim.owner()));
  }

  /** Also finds a purged message, which the journal keeps while it has a recorded lease. */
  private CompletableFuture<Optional<Message>> read(Partition partition, long offset) {
    LogReads reads = subscription.services().reads();
    return offset < partition.purged() && subscription.services().journaled()
        ? reads.readLog(PageRequest.one(partition, offset)).thenApply(LogPage::first)
        : reads.message(partition, offset);
  }
}
