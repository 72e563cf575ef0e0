package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.topic.MemoryBudget;
import java.util.ArrayList;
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
final class LeaseOwner {
  final Leases leases;
  final String name;
  final ConsumerState consumer;
  final Set<ConsumerState> waiters = new LinkedHashSet<>();

  /** Whether this owner has been used since the last sweep for idle owners. */
  boolean used = true;

  /** Null unless this owner is a request whose worker counts as lost when a lease expires. */
  @Nullable WorkerProcess process;

  /**
   * The requests of one worker, which die together. As with a {@link Worker}, a suspect (see {@link
   * Attempts}) goes only to a process that holds nothing, and that process then gets nothing else.
   */
  static final class WorkerProcess {
    final String name;
    final Set<LeaseOwner> requests = new LinkedHashSet<>();
    private int held;
    private boolean hasSuspect;

    /** Whether one of the requests was refused a message because of what the process holds. */
    private boolean blocked;

    WorkerProcess(String name) {
      this.name = name;
    }
  }

  Runnable whenEnded = () -> {};

  /** The lease for the message that is about to be delivered. */
  private @Nullable Lease next;

  LeaseOwner(Leases leases, String name, ConsumerState consumer) {
    this.leases = leases;
    this.name = name;
    this.consumer = consumer;
    consumer.leaseOwner = this;
    consumer.credit = Long.MAX_VALUE;
    budget().take(MemoryBudget.textBytes(name));
  }

  private MemoryBudget budget() {
    return consumer.subscription.services().budget();
  }

  boolean isIdle() {
    return consumer.inFlight.size() == 0 && waiters.isEmpty();
  }

  void join(WorkerProcess whose) {
    process = whose;
    whose.requests.add(this);
    budget().take(MemoryBudget.textBytes(whose.name));
  }

  boolean mayTake() {
    if (process == null || !process.hasSuspect) {
      return true;
    }
    process.blocked = true;
    return false;
  }

  boolean admitSuspect() {
    if (process == null) {
      return true;
    }
    boolean alone = process.held == 0;
    process.blocked |= !alone;
    process.hasSuspect = alone;
    consumer.hasSuspect = alone;
    consumer.refusedSuspect = !alone;
    return alone;
  }

  void suspectLeft() {
    consumer.hasSuspect = false;
    Objects.requireNonNull(process).hasSuspect = false;
  }

  void signalWaiters() {
    waiters.forEach(waiter -> consumer.subscription.lock.later(waiter::signal));
  }

  /** Takes leases by polling a consumer: either this owner's or one of its waiters'. */
  List<Lease> take(ConsumerState poller, int max, Predicate<Lease> wanted) {
    List<Lease> taken = new ArrayList<>(Math.min(max, 8));
    poller.poll(sink(wanted, taken), max);
    return taken;
  }

  @Nullable Lease takeAt(Cursor cursor, long offset, Message message) {
    List<Lease> taken = new ArrayList<>(1);
    if (!cursor.taken.takeAt(offset, message, consumer, sink(lease -> true, taken))) {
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
            this, cursor, unacked.offset, unacked.attempt--, QoS.AT_LEAST_ONCE, unacked.message);
    cursor.taken.markInFlight(unacked, consumer);
  }

  static Predicate<Lease> wanted(Leases.Filter filter) {
    return lease -> filter.accepts(lease.offset(), lease.message());
  }

  /** Returns a sink that makes a lease of each delivery. */
  private DeliverySink sink(Predicate<Lease> wanted, List<Lease> taken) {
    used = true;
    return (Cursor cursor, long offset, int attempt, QoS qos, Message message) -> {
      Lease lease = new Lease(this, cursor, offset, attempt, qos, message);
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
    unacked.cursor.taken.transfer(unacked, consumer);
  }

  /** Notes that a message is now in flight with this owner's consumer. */
  void added(UnackedMessage unacked) {
    Lease lease = Objects.requireNonNull(next);
    next = null;
    lease.unacked = unacked;
    lease.deliveredNanos = unacked.sinceNanos;
    lease.held = true;
    unacked.lease = lease;
    budget().take(Lease.BYTES);
    leases.added(lease);
    if (process != null) {
      process.held++;
    }
  }

  /** Notes that a message is no longer in flight with this owner's consumer. */
  void removed(UnackedMessage unacked, boolean byOwner) {
    Lease lease = Objects.requireNonNull(unacked.lease);
    unacked.lease = null;
    if (lease.owner == this) {
      lease.held = false;
    }
    budget().release(Lease.BYTES);
    leases.removed(lease, byOwner);
    if (process != null && --process.held == 0 && process.blocked) {
      process.blocked = false;
      process.requests.forEach(LeaseOwner::signalWaiters);
    }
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
  void ended() {
    budget().release(MemoryBudget.textBytes(name));
    for (ConsumerState waiter : List.copyOf(waiters)) {
      remove(waiter);
      consumer.subscription.lock.later(waiter::signal);
    }
    if (process != null) {
      process.requests.remove(this);
      budget().release(MemoryBudget.textBytes(process.name));
    }
    leases.ended(this);
    whenEnded.run();
  }

  LeaseWaiter waiter(SubscribeOptions options, Runnable ready) {
    var waiter = new ConsumerState(consumer.subscription, options, ready);
    waiter.holder = consumer;
    waiter.credit = Long.MAX_VALUE;
    waiters.add(waiter);
    budget().take(Subscription.CONSUMER_BYTES);
    return new LeaseWaiter(this, waiter);
  }

  void remove(ConsumerState waiter) {
    if (waiters.remove(waiter)) {
      waiter.credit = 0;
      consumer.subscription.stopWaiting(waiter);
      budget().release(Subscription.CONSUMER_BYTES);
      endIfDone();
    }
  }
}
