package io.blipmq.core.keyspace;

import io.blipmq.core.Broker;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.delivery.Lease;
import io.blipmq.core.delivery.Leases;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Shows a group's leases as Redis' pending list. Guarded by the group's lock.
 *
 * <p>It stores only what Redis shows beyond a lease: the time and count that a client has set, and
 * the entries that were deleted while they were pending.
 */
final class PendingList {
  /** The memory charged for a deleted pending entry, in bytes. */
  private static final int DELETED_BYTES = 160;

  /** How many pending entries are fetched from the engine at a time. */
  private static final int PAGE = 256;

  /**
   * The delivery time and count that Redis clients see. Claiming or rereading an entry changes
   * them, but not the engine's count of attempts.
   */
  private record Shown(long deliveredMillis, long deliveries) {}

  private final GroupAccess engine;
  private final Leases leases;
  private final EntryReader reader;
  private final MemoryBudget budget;
  private final LongSupplier nanos;
  private final long startNanos;

  /** By offset, the entries that XDEL has settled while they were pending. */
  private final NavigableMap<Long, Pending> deleted = new TreeMap<>();

  PendingList(Broker broker, GroupAccess engine, Leases leases, EntryReader reader) {
    this.engine = engine;
    this.leases = leases;
    this.reader = reader;
    this.budget = broker.budget();
    this.nanos = broker.environment().nanos();
    this.startNanos = nanos.getAsLong();
  }

  /** Returns the time on the monotonic clock of its entries. Any thread. */
  long nowMillis() {
    return millis(nanos.getAsLong());
  }

  private long millis(long instantNanos) {
    return (instantNanos - startNanos) / 1_000_000;
  }

  /** Sets the time and the count that XPENDING shows for a lease. */
  void show(Lease lease, long deliveredMillis, long deliveries) {
    lease.attach(new Shown(deliveredMillis, deliveries));
  }

  boolean hasEntries(String owner) {
    return leases.count(owner) > 0
        || deleted.values().stream().anyMatch(entry -> entry.owner().equals(owner));
  }

  StreamId id(Lease lease) {
    return reader.id(lease.offset(), lease.message());
  }

  private Pending pending(Lease lease) {
    return lease.attachment() instanceof Shown shown
        ? new Pending(id(lease), lease.owner(), shown.deliveredMillis(), shown.deliveries(), lease)
        : new Pending(
            id(lease), lease.owner(), millis(lease.deliveredNanos()), lease.attempt(), lease);
  }

  /** Returns the lease of an entry, or null if the entry has been deleted or trimmed. */
  @Nullable Lease live(Pending entry) {
    return entry.offset() < reader.log.purged() ? null : entry.lease();
  }

  @Nullable Pending find(StreamId id) {
    Lease lease = leases.find(id.sequence());
    Pending found = lease == null ? deleted.get(id.sequence()) : pending(lease);
    return found != null && found.id().equals(id) ? found : null;
  }

  /**
   * Shows the pending entries from an ID on, until the visitor returns false.
   *
   * @param owner null for those of all consumers
   */
  void visit(@Nullable String owner, StreamId start, Predicate<Pending> visitor) {
    long from = offsetAtOrAfter(start);
    for (List<Pending> page = page(owner, from, PAGE);
        !page.isEmpty();
        page = page(owner, from, PAGE)) {
      for (Pending entry : page) {
        if (!start.isAfter(entry.id()) && !visitor.test(entry)) {
          return;
        }
      }
      from = page.getLast().offset() + 1;
    }
  }

  /** Finds where the pending entries from an ID on begin, without reading from the journal. */
  private long offsetAtOrAfter(StreamId start) {
    long low = 0;
    long high = start.equals(StreamId.MIN) ? 0 : reader.end();
    while (low < high) {
      long probe = (low + high) >>> 1;
      List<Pending> next = page(null, probe, 1);
      if (!next.isEmpty() && start.isAfter(next.getFirst().id())) {
        low = next.getFirst().offset() + 1;
      } else {
        high = probe;
      }
    }
    return low;
  }

  private List<Pending> page(@Nullable String owner, long from, int max) {
    List<Pending> page = new ArrayList<>();
    leases.list(owner, from, max).forEach(lease -> page.add(pending(lease)));
    for (Pending entry : deleted.tailMap(from, true).values()) {
      if (page.size() == 2 * max) {
        break;
      }
      if (owner == null || entry.owner().equals(owner)) {
        page.add(entry);
      }
    }
    page.sort(Comparator.comparingLong(Pending::offset));
    return page.subList(0, Math.min(max, page.size()));
  }

  int size() {
    return leases.count() + deleted.size();
  }

  SortedMap<String, Integer> counts() {
    SortedMap<String, Integer> counts = leases.counts();
    deleted.values().forEach(entry -> counts.merge(entry.owner(), 1, Integer::sum));
    return counts;
  }

  /** Returns null if nothing is pending. */
  Group.@Nullable Summary summary() {
    Lease lease = leases.last();
    List<Pending> first = page(null, 0, 1);
    SortedMap<String, Integer> counts = counts();
    if (first.isEmpty() || counts.isEmpty()) {
      return null;
    }
    StreamId last = lease == null ? first.getFirst().id() : id(lease);
    StreamId lastDeleted = deleted.isEmpty() ? last : deleted.lastEntry().getValue().id();
    return new Group.Summary(
        first.getFirst().id(), lastDeleted.isAfter(last) ? lastDeleted : last, counts);
  }

  void settle(Pending entry) {
    Lease lease = entry.lease();
    if (lease == null) {
      forgetDeleted(one -> true, deleted.subMap(entry.offset(), entry.offset() + 1));
    } else if (leases.acknowledge(List.of(lease)) == 0) {
      engine.acknowledge(entry.offset());
    }
  }

  /** Settles an offset for XDEL. A pending entry stays listed, without its message. */
  void delete(long offset) {
    Lease lease = leases.find(offset);
    if (lease != null) {
      Pending entry = pending(lease);
      settle(entry);
      budget.take(DELETED_BYTES);
      deleted.put(
          offset,
          new Pending(
              entry.id(), entry.owner(), entry.deliveredMillis(), entry.deliveries(), null));
    }
  }

  private int forgetDeleted(Predicate<Pending> which, SortedMap<Long, Pending> among) {
    int before = deleted.size();
    among.values().removeIf(which);
    int count = before - deleted.size();
    budget.release((long) count * DELETED_BYTES);
    return count;
  }

  /** Removes some of the entries that XDEL has settled; returns how many. */
  int forgetDeleted(Predicate<Pending> which) {
    return forgetDeleted(which, deleted);
  }
}
