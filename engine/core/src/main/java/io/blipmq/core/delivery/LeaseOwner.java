package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.topic.DeliverySource;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A named holder of leases. Its {@link ConsumerState} has them in flight, so deadlines and key
 * order apply as for any consumer. That consumer never waits: its {@link LeaseWaiter}s do, and they
 * poll on its behalf. Guarded by the subscription's lock.
 */
final class LeaseOwner implements ConsumerRole {
  final Leases leases;
  final String name;
  final ConsumerState consumer;
  final Set<Poller> waiters = new LinkedHashSet<>();

  /** Whether this owner has been used since the last sweep for idle owners. */
  boolean used = true;

  /** The name of the process that sent this request; empty if it has none, or is not counted. */
  String process = "";

  Runnable whenEnded = () -> {};

  /** The lease for the message that is about to be delivered. */
  private @Nullable Lease next;

  LeaseOwner(Leases leases, String name, ConsumerState consumer) {
    this.leases = leases;
    this.name = name;
    this.consumer = consumer;
    consumer.role = this;
    budget().take(MemoryBudget.textBytes(name));
  }

  private MemoryBudget budget() {
    return consumer.subscription.services().budget();
  }

  boolean isIdle() {
    return consumer.inFlight.size() == 0 && waiters.isEmpty();
  }

  /** Makes this request part of a worker, which counts as lost when a lease expires. */
  void join(String processName, Isolation worker) {
    process = processName;
    consumer.isolate(worker);
    budget().take(MemoryBudget.textBytes(process));
  }

  @Override
  public Owner owner() {
    return new Owner(leases.terms().peer(), name);
  }

  @Override
  public Collection<Poller> pollers() {
    return waiters;
  }

  @Override
  public boolean listens(Poller poller) {
    return waiters.contains(poller);
  }

  @Override
  public Duration defaultDeadline() {
    return leases.terms().defaultDeadline();
  }

  /** Takes leases for the consumer's own poller, or for a waiter. */
  List<Lease> take(Poller poller, int max, Predicate<Lease> wanted) {
    List<Lease> taken = new ArrayList<>(Math.min(max, 8));
    consumer.subscription.consumers.poll(poller, sink(wanted, taken), max, false);
    return taken;
  }

  @Nullable Lease takeAt(Cursor cursor, long offset, Message message) {
    List<Lease> taken = new ArrayList<>(1);
    if (!cursor.outOfTurn().takeAt(offset, message, consumer, sink(lease -> true, taken))) {
      return null;
    }
    consumer.subscription.services().tally().delivered(1);
    return taken.getFirst();
  }

  /** Restores a lease that this owner held before the restart, without counting a new attempt. */
  void restore(UnackedMessage unacked) {
    Cursor cursor = unacked.cursor;
    used = true;
    next =
        new Lease(
            this, cursor, unacked.offset, unacked.attempt, QoS.AT_LEAST_ONCE, unacked.message);
    cursor.taken().markInFlight(unacked, consumer);
  }

  static Predicate<Lease> wanted(Leases.Filter filter) {
    return lease -> filter.accepts(lease.offset(), lease.message());
  }

  /** Returns a sink that makes a lease of each delivery. */
  private DeliverySink sink(Predicate<Lease> wanted, List<Lease> taken) {
    used = true;
    return (DeliverySource cursor, long offset, int attempt, QoS qos, Message message) -> {
      // A subscription with leases never reads a tail.
      Lease lease = new Lease(this, (Cursor) cursor, offset, attempt, qos, message);
      if (!wanted.test(lease)) {
        return false;
      }
      next = lease.needsSettling() ? lease : null;
      return taken.add(lease);
    };
  }

  /** Takes over a lease of another owner, which keeps its identity and attachment. */
  void takeOver(Lease lease, UnackedMessage unacked) {
    used = true;
    next = lease;
    lease.owner = this;
    unacked.cursor.taken().transfer(unacked, consumer);
  }

  @Override
  public void added(UnackedMessage unacked) {
    Lease lease = Objects.requireNonNull(next);
    next = null;
    lease.unacked = unacked;
    lease.deliveredNanos = unacked.sinceNanos;
    lease.held = true;
    unacked.lease = lease;
    budget().take(Lease.BYTES);
    leases.added(lease);
  }

  @Override
  public void removed(UnackedMessage unacked, boolean byOwner) {
    Lease lease = Objects.requireNonNull(unacked.lease);
    unacked.lease = null;
    if (lease.owner == this) {
      lease.held = false;
    }
    budget().release(Lease.BYTES);
    leases.removed(lease, byOwner);

    endIfDone();
  }

  /** Closes the consumer of a single request once it is idle, because it will not be used again. */
  private void endIfDone() {
    if (consumer.oneRequest && consumer.ended == null && isIdle()) {
      consumer.subscription.lock.later(() ->
          consumer.subscription.lock.run(() -> {
            if (isIdle()) {
              consumer.close();
            }
          }));
    }
  }

  /** Returns this owner's leases, in no particular order. */
  List<Lease> held() {
    return consumer.inFlight.all().stream()
        .map(unacked -> Objects.requireNonNull(unacked.lease))
        .toList();
  }

  /** Ends this owner's waiters, because its consumer has been detached. */
  @Override
  public void ended() {
    budget().release(MemoryBudget.textBytes(name));
    for (Poller waiter : List.copyOf(waiters)) {
      remove(waiter);
      waiter.signal();
    }
    if (consumer.isolation != null) {
      budget().release(MemoryBudget.textBytes(process));
    }
    leases.ended(this);
    whenEnded.run();
  }

  LeaseWaiter waiter(SubscribeOptions options, Runnable ready) {
    var waiter = new Poller(consumer, options, ready);
    waiters.add(waiter);
    budget().take(Subscription.CONSUMER_BYTES);
    return new LeaseWaiter(this, waiter);
  }

  void remove(Poller waiter) {
    if (waiters.remove(waiter)) {
      consumer.subscription.dispatcher.stopWaiting(waiter);
      budget().release(Subscription.CONSUMER_BYTES);
      endIfDone();
    }
  }
}
