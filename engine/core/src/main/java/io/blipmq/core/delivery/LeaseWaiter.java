package io.blipmq.core.delivery;

import java.util.List;
import java.util.function.Predicate;

/**
 * A client that waits to take leases. The {@link Dispatcher} wakes it like any consumer: one waiter
 * for each message, and more if that one does not take it. So a waiter may ignore a signal, or
 * close, without passing anything on. Any thread.
 */
public final class LeaseWaiter implements AutoCloseable {
  private final LeaseOwner owner;
  private final Poller poller;

  LeaseWaiter(LeaseOwner owner, Poller poller) {
    this.owner = owner;
    this.poller = poller;
  }

  /**
   * Like {@link Leases#take}. If it returns fewer than {@code max} and the filter has refused none,
   * the waiter is signalled when there may be more.
   */
  public List<Lease> take(int max, Leases.Filter filter) {
    return takeWhile(max, LeaseOwner.wanted(filter));
  }

  /** Like {@link #take}, but the filter sees each lease before it is granted. */
  public List<Lease> takeWhile(int max, Predicate<Lease> filter) {
    return owner.leases.subscription.lock.call(() -> {
      owner.consumer.throwIfEnded();
      return owner.waiters.contains(poller) ? owner.take(poller, max, filter) : List.of();
    });
  }

  /** Takes nothing, and signals the waiter as soon as there may be something; perhaps at once. */
  public void await() {
    owner.leases.subscription.lock.run(() -> {
      // Take nothing, but move past the messages that cannot be delivered.
      take(1, (offset, message) -> false);
      if (poller.listens()) {
        owner.leases.subscription.dispatcher.await(poller);
      }
    });
  }

  /** Runs an action under the subscription's lock once the owner has ended; maybe at once. */
  public void whenOwnerEnds(Runnable action) {
    owner.leases.subscription.lock.run(() -> {
      if (owner.consumer.ended == null) {
        owner.whenEnded = action;
      } else {
        action.run();
      }
    });
  }

  /** Stops waiting; the owner keeps its leases. Idempotent. */
  @Override
  public void close() {
    owner.leases.subscription.lock.run(() -> owner.remove(poller));
  }
}
