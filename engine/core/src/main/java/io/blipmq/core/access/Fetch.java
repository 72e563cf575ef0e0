package io.blipmq.core.access;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.delivery.ConsumerState;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.delivery.LeaseWaiter;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.port.RecordedListener;
import io.blipmq.core.registry.Registry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * One request for messages, by a client that is not connected while it works on them. The request
 * owns its leases, which outlive it until they are settled or expire. So a client has nothing to
 * open or close, and leaves nothing behind for longer than the ack deadline. One thread.
 */
public final class Fetch {
  private final Registry registry;
  private final Receipts receipts;
  private final ConsumerState consumer;
  private final Leases leases;
  private final LeaseWaiter waiter;
  private final List<Lease> unsettled = new ArrayList<>();

  Fetch(
      Registry registry,
      Receipts receipts,
      ConsumerState consumer,
      SubscribeOptions options,
      String worker,
      Runnable ready) {
    this.registry = registry;
    this.receipts = receipts;
    this.consumer = consumer;
    this.leases = receipts.leases(registry, consumer.subscription());
    this.waiter = leases.request(receipts.newOwner(), worker, consumer, options, ready);
  }

  /** Sets the client's address and the name of its process, which reports show. */
  public void peer(String address, String name) {
    consumer.workerName(name);
    consumer.peer(() -> address);
  }

  /** Calls the listener once the journal has stored the request's group, which may be new. */
  public void afterSubscribed(RecordedListener listener) {
    registry.afterRecorded(consumer, listener);
  }

  /**
   * Takes up to {@code max} messages; returns how many. If there are none, the request is signalled
   * when there may be some.
   *
   * @param sink receives each lease under the group's lock; returns false to refuse it and stop
   * @throws io.blipmq.api.BlipException if the group has ended, with the reason
   */
  public int take(int max, Predicate<Lease> sink) {
    List<Lease> taken = waiter.takeWhile(max, sink);
    boolean first = unsettled.isEmpty();
    taken.stream().filter(Lease::needsSettling).forEach(unsettled::add);
    if (first && !unsettled.isEmpty()) {
      receipts.countOwners(1);
      waiter.whenOwnerEnds(ownerEnded(receipts));
    }
    return taken.size();
  }

  /** Static, so that the callback keeps no reference to this request or its messages. */
  private static Runnable ownerEnded(Receipts receipts) {
    return () -> receipts.countOwners(-1);
  }

  /** Returns the receipt of a lease that {@link Lease#needsSettling}. */
  public Receipt receipt(Lease lease) {
    return receipts.issue(consumer.subscription(), lease);
  }

  /** Returns the leases that need settling, and whose messages have a TTL. */
  public List<Lease> expiring() {
    return unsettled.stream().filter(lease -> lease.expiryNanos() != 0).toList();
  }

  /** Returns what is left of an {@linkplain #expiring expiring} message's TTL, rounded up. */
  public long millisToExpiry(Lease lease) {
    long nanos = lease.expiryNanos() - consumer.subscription().services().nanos();
    return Math.ceilDiv(Math.max(0, nanos), 1_000_000);
  }

  /** Returns whether the client must not see its messages until {@link #afterLeasesRecorded}. */
  public boolean mustRecordLeases() {
    return !unsettled.isEmpty() && leases.areKept();
  }

  /** Calls the listener once the journal has recorded this request's leases. */
  public void afterLeasesRecorded(RecordedListener listener) {
    consumer.afterRecorded(listener);
  }

  /** Returns whether the next message is still being read from the journal. */
  public boolean awaitsJournal() {
    return leases.stall() == Leases.Stall.JOURNAL;
  }

  /** Returns whether the group has a limit, so that its workers should not fetch ahead. */
  public boolean isLimited() {
    return consumer.subscription().ownSettings().hasLimits();
  }

  /** Stops taking messages. Idempotent. */
  public void stopWaiting() {
    waiter.close();
  }

  /**
   * Ends the request.
   *
   * @param received whether the client received its messages; if not, they return to the group at
   *     once
   */
  public void end(boolean received) {
    waiter.close();
    if (!received || unsettled.isEmpty()) {
      registry.unsubscribe(consumer);
    }
  }
}
