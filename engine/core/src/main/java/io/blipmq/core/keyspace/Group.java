package io.blipmq.core.keyspace;

import io.blipmq.api.BlipException;
import io.blipmq.api.spi.Logger;
import io.blipmq.core.Broker;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.access.LeaseHolders;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.delivery.LeaseWaiter;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.keyspace.Consumers.Consumer;
import io.blipmq.core.port.RecordedListener;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A group of the engine, as Redis clients see it. Any thread; its lock comes before the engine's.
 *
 * <p>A pending entry is a lease, and its consumer's name is the lease's owner. So the engine keeps
 * key order, deadlines and the memory limit, and wakes blocked reads.
 */
public final class Group {
  private static final Logger LOG = Logger.of(Group.class);

  /** The memory charged for a group in addition to its subscription, in bytes. */
  private static final int BYTES = 512;

  private static final long SWEEP_MILLIS = Duration.ofMinutes(1).toMillis();
  private static final long CONSUMER_EXPIRY_MILLIS = Duration.ofDays(1).toMillis();

  /**
   * The options of XCLAIM and XAUTOCLAIM.
   *
   * @param idleMillis the idle time that a claimed entry starts with
   * @param deliveries the new delivery count; negative to keep it
   * @param counts whether a count that is kept rises by one
   */
  public record Claim(
      String consumer, long minIdleMillis, long idleMillis, long deliveries, boolean counts) {}

  /** The result of XAUTOCLAIM, with the cursor for the next call. */
  public record Claimed(List<Entry> entries, List<StreamId> deleted, StreamId next) {}

  /** A row of XINFO CONSUMERS; {@code inactiveMillis} is negative if it never got an entry. */
  public record ConsumerInfo(String name, int pending, long idleMillis, long inactiveMillis) {}

  /** The first and last ID of a pending list that is not empty, and each consumer's count. */
  public record Summary(StreamId first, StreamId last, SortedMap<String, Integer> counts) {}

  /** A pending entry: who has it, for how long, and how often it has been delivered. */
  public record PendingInfo(StreamId id, String consumer, long idleMillis, long deliveries) {}

  private final Streams streams;
  private final Broker broker;
  private final EntryReader reader;
  private final GroupAccess engine;
  private final Leases leases;
  private final Consumers consumers;
  private final DeliveredMark delivered;
  private final Duration ackDeadline;
  private final PendingList pending;
  private final CompletableFuture<?> restored;

  private long sweptMillis;
  private boolean closed;
  private boolean ignoredAckLogged;

  /** The last delivered ID; null until the group has delivered an entry or been moved. */
  private volatile @Nullable StreamId lastDelivered;

  Group(Streams streams, EntryReader reader, GroupAccess engine) {
    this.streams = streams;
    this.broker = streams.keys.broker;
    this.reader = reader;
    this.engine = engine;
    this.ackDeadline = streams.keys.ackDeadline;
    this.leases = engine.leases(new Leases.Terms(LeaseHolders.REDIS, ackDeadline, lease -> {}));
    this.pending = new PendingList(broker, engine, leases, reader);
    this.consumers = new Consumers(broker.budget(), streams.consumerBytes, pending::hasEntries);
    this.delivered = new DeliveredMark(broker, engine, reader.end());
    this.restored = leases.restored();
    broker.budget().state().take(BYTES);
  }

  GroupAccess engine() {
    return engine;
  }

  public String name() {
    return engine.name();
  }

  /** Returns a waiter that wakes a consumer's blocked read. */
  public LeaseWaiter waiter(String consumer, Runnable wake) {
    return leases.waiter(consumer, wake);
  }

  /** Returns why a read would find nothing now. */
  public Leases.Stall stall() {
    return leases.stall();
  }

  /** Postpones a command until the leases that were kept through a restart have been read. */
  Group whenRestored() {
    if (!restored.isDone()) {
      throw new Postponed(restored.thenApply(ignored -> Optional.empty()));
    }
    return this;
  }

  /** Returns whether clients must not see their entries before {@link #afterRecorded}. */
  public boolean keepsLeases() {
    return leases.areKept();
  }

  /** Calls the listener when the journal has the group's position, settlements and kept leases. */
  public void afterRecorded(RecordedListener listener) {
    engine.afterRecorded(listener);
  }

  private Consumer see(String name) {
    if (closed) {
      throw new BlipException.SubscriptionNotFound(
          "group " + engine.name() + " was deleted, or the broker is shutting down");
    }
    return consumers.see(name, pending.nowMillis());
  }

  public synchronized int pendingCount() {
    return pending.size();
  }

  /** Returns null if nothing is pending. */
  public synchronized @Nullable Summary pendingSummary() {
    return pending.summary();
  }

  /**
   * Shows the pending entries from an ID on, under the group's lock, until the visitor returns
   * false.
   *
   * @param consumer null for the entries of all consumers
   */
  public synchronized void visitPending(
      @Nullable String consumer, StreamId start, Predicate<PendingInfo> visitor) {
    long now = pending.nowMillis();
    pending.visit(
        consumer,
        start,
        one -> {
          long idleMillis = Math.max(0, now - one.deliveredMillis());
          return visitor.test(new PendingInfo(one.id(), one.owner(), idleMillis, one.deliveries()));
        });
  }

  /** Settles an offset for XDEL. */
  synchronized void deleted(long offset) {
    pending.delete(offset);
  }

  // ---- reading

  /**
   * Takes entries that no consumer has.
   *
   * @param waiter the consumer's, if the read has been waiting
   * @param noAck whether the entries are settled at once
   */
  public synchronized List<Entry> read(
      String name, @Nullable LeaseWaiter waiter, long count, boolean noAck, ReplyBudget budget) {
    Consumer consumer = see(name);
    List<Entry> entries = new ArrayList<>();
    Leases.Filter fits = (offset, message) -> budget.tryAdd(message.memoryBytes());
    boolean skipped = true;
    while (skipped && entries.size() < count) {
      int max = Math.clamp(count - entries.size(), 1, Integer.MAX_VALUE);
      List<Lease> taken = waiter == null ? leases.take(name, max, fits) : waiter.take(max, fits);
      List<Lease> shown = taken.stream().filter(this::admit).toList();
      skipped = shown.size() < taken.size();
      shown.forEach(lease -> entries.add(new Entry(pending.id(lease), lease.message())));
      if (noAck) {
        leases.acknowledge(shown);
      } else {
        // An entry at QoS 0 is settled on delivery, so no XACK needs the mark.
        shown.stream()
            .filter(Lease::needsSettling)
            .mapToLong(Lease::offset)
            .max()
            .ifPresent(last -> delivered.raise(last + 1));
      }
    }
    entries.stream()
        .map(Entry::id)
        .max(Comparator.naturalOrder())
        .ifPresent(last -> {
          StreamId before = lastDelivered;
          lastDelivered = before == null || last.isAfter(before) ? last : before;
          if (!noAck) {
            consumer.activeMillis = consumer.seenMillis;
          }
        });
    return entries;
  }

  /** Returns whether clients may see a delivery; settles it otherwise. */
  private boolean admit(Lease lease) {
    if (lease.message().referenceOrNull() != null) {
      leases.settle(
          lease, new Disposition.Reject("it holds an object, and Redis clients need bytes"));
      return false;
    }
    if (reader.deleted.around(lease.offset()) != null) {
      leases.acknowledge(List.of(lease));
      return false;
    }
    return true;
  }

  /** Returns a consumer's own pending entries after an ID, and counts them as delivered again. */
  public synchronized List<Entry> history(
      String name, StreamId after, long count, ReplyBudget budget) {
    long now = see(name).seenMillis;
    List<Entry> entries = new ArrayList<>();
    pending.visit(
        name,
        after.next(),
        one -> {
          if (entries.size() == count || budget.isFull()) {
            return false;
          }
          Lease lease = pending.live(one);
          if (lease != null) {
            pending.show(lease, now, one.deliveries() + 1);
            leases.renew(lease);
          }
          entries.add(new Entry(one.id(), lease == null ? null : lease.message()));
          budget.add(entries.getLast().memoryBytes());
          return true;
        });
    return entries;
  }

  // ---- settling

  /** Acknowledges entries, and returns how many were unsettled. May read from the journal. */
  public long acknowledge(List<StreamId> ids) {
    List<StreamId> late = late(ids);
    late.removeIf(id -> !reader.has(id));
    return settle(ids, late);
  }

  /** Returns those of the IDs that are not pending, but were delivered and may be unsettled. */
  private synchronized List<StreamId> late(List<StreamId> ids) {
    List<StreamId> late = new ArrayList<>(0);
    for (StreamId id : ids) {
      long offset = id.sequence();
      if (pending.find(id) != null || offset < 0) {
        continue;
      }
      if (delivered.coversBeforeRestart(offset)
          ? engine.unsettled(offset, offset + 1) > 0
          : engine.wasDelivered(offset)) {
        late.add(id);
      } else if (!ignoredAckLogged
          && offset < reader.end()
          && engine.unsettled(offset, offset + 1) > 0) {
        ignoredAckLogged = true;
        LOG.warn(
            "event=stream_ack_ignored topic={} group={} reason=\"the entry has no recorded"
                + " delivery\"",
            engine.topic(),
            engine.name());
      }
    }
    return late;
  }

  /** Acknowledges pending entries and {@link #late} ones; returns how many. */
  private synchronized long settle(List<StreamId> ids, List<StreamId> late) {
    long count = 0;
    for (StreamId id : ids) {
      Pending entry = pending.find(id);
      if (entry != null) {
        pending.settle(entry);
        count++;
      }
    }
    for (StreamId id : late) {
      count += engine.acknowledge(id.sequence());
    }
    return count;
  }

  // ---- claiming

  /** Gives those of the pending entries that have been idle long enough to a consumer. */
  public synchronized List<Entry> claim(Claim claim, List<StreamId> ids, ReplyBudget budget) {
    Consumer consumer = see(claim.consumer());
    List<Entry> entries = new ArrayList<>();
    for (StreamId id : ids) {
      Pending entry = pending.find(id);
      if (entry != null && pending.live(entry) == null) {
        pending.settle(entry);
      } else if (entry != null && !budget.isFull()) {
        transfer(entry, consumer, claim, budget).ifPresent(entries::add);
      }
    }
    return entries;
  }

  /** Claims up to {@code count} entries from an ID on, and examines at most ten times as many. */
  public synchronized Claimed claimFrom(
      Claim claim, StreamId start, long count, ReplyBudget budget) {
    Consumer consumer = see(claim.consumer());
    List<Entry> entries = new ArrayList<>();
    List<StreamId> gone = new ArrayList<>();
    long[] looks = {10 * count};
    StreamId[] next = {StreamId.MIN};
    pending.visit(
        null,
        start,
        entry -> {
          if (looks[0]-- == 0 || entries.size() + gone.size() == count || budget.isFull()) {
            next[0] = entry.id();
            return false;
          }
          if (pending.live(entry) == null) {
            pending.settle(entry);
            gone.add(entry.id());
          } else {
            transfer(entry, consumer, claim, budget).ifPresent(entries::add);
          }
          return true;
        });
    return new Claimed(entries, gone, next[0]);
  }

  private Optional<Entry> transfer(
      Pending entry, Consumer consumer, Claim claim, ReplyBudget budget) {
    Lease lease = Objects.requireNonNull(entry.lease());
    long now = consumer.seenMillis;
    if (Math.max(0, now - entry.deliveredMillis()) < claim.minIdleMillis()
        || !leases.transfer(lease, consumer.name)) {
      return Optional.empty();
    }
    long deliveries =
        claim.deliveries() >= 0
            ? claim.deliveries()
            : entry.deliveries() + (claim.counts() ? 1 : 0);
    pending.show(lease, now - claim.idleMillis(), deliveries);
    consumer.activeMillis = now;
    Entry claimed = new Entry(entry.id(), claim.counts() ? lease.message() : null);
    budget.add(claimed.memoryBytes());
    return Optional.of(claimed);
  }

  // ---- consumers and position

  /** Returns the consumers in the order of their names. */
  public synchronized List<ConsumerInfo> consumers() {
    long now = pending.nowMillis();
    SortedMap<String, Integer> counts = pending.counts();
    // The owners of leases that were kept through a restart may not have come back yet.
    counts.keySet().stream().filter(name -> consumers.find(name) == null).forEach(this::see);
    return consumers.sorted().stream()
        .map(one ->
            new ConsumerInfo(
                one.name,
                counts.getOrDefault(one.name, 0),
                Math.max(0, now - one.seenMillis),
                one.activeMillis < 0 ? -1 : now - one.activeMillis))
        .toList();
  }

  /** Creates a consumer; returns false if it already exists. */
  public synchronized boolean createConsumer(String name) {
    if (consumers.find(name) != null) {
      return false;
    }
    see(name);
    return true;
  }

  /** Removes a consumer, whose entries are delivered again; returns how many it had. */
  public synchronized int deleteConsumer(String name) {
    consumers.remove(name);
    return leases.expire(name, "its consumer was deleted")
        + pending.forgetDeleted(entry -> entry.owner().equals(name));
  }

  /** Moves the group, which ends its pending entries. */
  synchronized void seek(long offset) {
    engine.seek(offset);
    pending.forgetDeleted(entry -> true);
  }

  /** Notes that it has been created or moved, and has delivered nothing since. */
  synchronized void startsAfter(StreamId id) {
    lastDelivered = id;
    delivered.reset();
  }

  /** Returns the last delivered ID. May read from the journal. */
  public StreamId lastDelivered() {
    StreamId known = lastDelivered;
    return known != null ? known : reader.lastIdBefore(engine.position());
  }

  /** Returns how many entries are still to be delivered, or to be delivered again. */
  public long lag() {
    return engine.waiting();
  }

  // ---- upkeep

  /** Once a minute, removes the deleted entries and the names that nobody uses any more. */
  synchronized void sweep() {
    long now = pending.nowMillis();
    if (now - sweptMillis >= SWEEP_MILLIS) {
      sweptMillis = now;
      pending.forgetDeleted(entry -> now - entry.deliveredMillis() > ackDeadline.toMillis());
      consumers.removeUnusedSince(now - CONSUMER_EXPIRY_MILLIS);
    }
  }

  /** Returns its pending entries to the engine, and releases its memory. Idempotent. */
  synchronized void close() {
    if (!closed) {
      closed = true;
      // At a shutdown, returning a kept lease would erase its holder from the journal.
      if (!streams.isClosed() || !leases.areKept()) {
        leases.giveBack(leases.list(null, 0, Integer.MAX_VALUE));
      }
      pending.forgetDeleted(entry -> true);
      consumers.clear();
      broker.budget().state().take(-BYTES);
    }
  }
}
