package io.blipmq.core.delivery;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.runtime.Timeout;
import io.blipmq.core.topic.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

// style: the protocols' single handle on leases; the state is in LeaseOwner and UnackedMessages
/**
 * The deliveries of a group that belong to names instead of connections, for clients that come and
 * go between taking a message and settling it. A group has one instance for each protocol. Any
 * thread; guarded by the subscription's lock.
 *
 * <p>Each name is a {@link LeaseOwner} with a consumer of its own. So key order holds between
 * owners, and a lease that nobody settles returns to the group at its ack deadline. An owner exists
 * while it has leases or waiters, and for a short time afterwards, because it usually comes back.
 *
 * <p>Methods that take an offset refer to the first partition.
 */
public final class Leases {
  private static final long SWEEP_NANOS = Duration.ofSeconds(30).toNanos();
  private static final int MAX_IDLE_OWNERS = 64;

  /** If an owner has more leases than this, they are listed from the index instead of sorted. */
  private static final int MAX_SORTED = 1_024;

  /**
   * How a protocol uses leases.
   *
   * @param peer the name of its clients in reports; also tells protocols apart
   * @param defaultDeadline the ack deadline unless the group has its own; zero for the broker's
   * @param revoked receives each lease that returns to the group or is discarded; called by any
   *     thread without the engine's locks, and must not block
   */
  public record Terms(String peer, Duration defaultDeadline, Consumer<Lease> revoked) {}

  /** Ends a take early. Called under the subscription's lock: must not block or call back. */
  @FunctionalInterface
  public interface Filter {
    /** Accepts every message. */
    Filter ALL = (offset, message) -> true;

    /** Returns whether to take this message; if not, the take ends before it. */
    boolean accepts(long offset, Message message);
  }

  /** Why a take has returned less than it was asked for. */
  public enum Stall {
    /**
     * No message is available: there is none, it waits for its key or backoff, or the group is
     * paused.
     */
    NONE,
    /** The next message is being read from the journal; a waiter is signalled when it arrives. */
    JOURNAL,
    /** The group's unsettled messages fill its share of the memory limit. */
    MEMORY,
    /** A message has arrived since the take; take again. */
    READY
  }

  final Subscription subscription;
  private final Map<String, LeaseOwner> owners = new HashMap<>();
  private final Map<String, Isolation> processes = new HashMap<>(0);
  private final Sweep sweep = new Sweep();
  private Terms terms;
  private Supplier<SubscriptionSettings> defaults;
  private int count;

  /** At this number of owners, the idle ones are detached before another is added. */
  private int crowded = MAX_IDLE_OWNERS;

  /** The leases of the first partition by offset; null until somebody lists them. */
  private @Nullable NavigableMap<Long, Lease> index;

  Leases(Subscription subscription, String peer, Supplier<SubscriptionSettings> defaults) {
    this.subscription = subscription;
    this.terms = new Terms(peer, Duration.ZERO, lease -> {});
    this.defaults = defaults;
  }

  Terms terms() {
    return terms;
  }

  /**
   * Returns a group's leases for the protocol named in the terms.
   *
   * @param settings the settings that apply if a lease owner is the first consumer
   */
  public static Leases of(
      Subscription group, Terms terms, Supplier<SubscriptionSettings> settings) {
    return group.lock.call(() -> {
      Leases found = group.keptLeases.leases(terms.peer());
      found.terms = terms;
      found.defaults = settings;
      var ignored = group.keptLeases.readAll();
      return found;
    });
  }

  /**
   * Returns whether the group keeps its leases through a restart. Then a client must not see a new
   * lease until {@link Lease#afterRecorded}.
   */
  public boolean areKept() {
    return subscription.keepsLeases();
  }

  /** Completes, on any thread, when the leases from before a restart have been restored. */
  public CompletableFuture<?> restored() {
    return subscription.keptLeases.restored();
  }

  // ---- taking

  /**
   * Takes up to {@code max} messages that are available now, the oldest first.
   *
   * @throws BlipException.QueueFull if there is no memory for a new owner
   * @throws BlipException if the group has ended, with the reason
   */
  public List<Lease> take(String owner, int max, Filter filter) {
    return subscription.lock.call(() -> {
      LeaseOwner taker = owner(owner);
      return taker.take(taker.consumer.poller, max, LeaseOwner.wanted(filter));
    });
  }

  /**
   * Takes one specific message, regardless of delivery order, its key and its backoff. If it is
   * given back, it returns to its old place in the order.
   *
   * @param message the message at that offset, which the caller has read
   * @return null if the message is settled or in flight, if the group is paused or at a limit, or
   *     if the group's unsettled messages fill its share of the memory limit
   */
  public @Nullable Lease takeAt(String owner, long offset, Message message) {
    return subscription.lock.call(() -> {
      LeaseOwner taker = owner(owner);
      for (Cursor cursor : subscription.cursors()) {
        if (cursor.partitionIndex() == 0
            && subscription.admission.admit(
                    DeliveryAdmission.Source.PICKED, cursor, message, null, taker.consumer)
                == null) {
          var job = new JobControl(cursor, offset);
          if (job.isCanceled()) {
            job.cancel();
            return null;
          }
          Lease lease = taker.takeAt(cursor, offset, message);
          if (lease != null) {
            subscription.admission.delivered();
          }
          return lease;
        }
      }
      return null;
    });
  }

  /** Detaches the owners that have neither leases nor waiters. */
  public void detachIdle() {
    subscription.lock.run(() ->
        List.copyOf(owners.values()).stream()
            .filter(LeaseOwner::isIdle)
            .forEach(idle -> idle.consumer.close()));
  }

  /**
   * Restores a lease that an owner held before the restart, unless the message is settled or held.
   *
   * @return completes on any thread, once the message has been read or has proved unreadable
   */
  public CompletableFuture<?> resume(Partition partition, LeaseClaim claim) {
    return subscription.keptLeases.resume(this, partition, claim);
  }

  /**
   * Returns a waiter that takes for an owner. Close it when its client stops waiting.
   *
   * @param ready runs when a take may find messages or the group has ended; runs on any thread, and
   *     must not block
   * @throws BlipException.QueueFull if there is no memory for it
   */
  public LeaseWaiter waiter(String owner, Runnable ready) {
    return subscription.lock.call(() -> {
      LeaseOwner taker = owner(owner);
      if (!taker.waiters.isEmpty()) {
        subscription.services().budget().state().checkConsumer(Subscription.CONSUMER_BYTES);
      }
      return taker.waiter(SubscribeOptions.unnamed(), ready);
    });
  }

  /**
   * Makes a new consumer the owner of one request's leases, and returns that request's waiter. The
   * consumer ends when the waiter is closed and no lease is left.
   *
   * @param worker identifies the client process, so that its loss counts against its messages; may
   *     be empty
   * @param options the options that the consumer was attached with
   */
  public LeaseWaiter request(
      String owner,
      String worker,
      ConsumerState consumer,
      SubscribeOptions options,
      Runnable ready) {
    return subscription.lock.call(() -> {
      consumer.throwIfEnded();
      consumer.forOneRequest();
      LeaseOwner request = add(owner, consumer);
      if (areKept()) {
        Function<String, Isolation> create =
            ignored -> new Isolation(subscription, Worker.remote());
        request.join(
            worker,
            worker.isEmpty() ? create.apply(worker) : processes.computeIfAbsent(worker, create));
      }
      return request.waiter(options, ready);
    });
  }

  /** Returns why the last take returned fewer messages than requested. */
  public Stall stall() {
    return subscription.lock.call(() ->
        switch (subscription.admission.ofMessages()) {
          case null -> Stall.READY;
          case JOURNAL -> Stall.JOURNAL;
          case MEMORY, TURN -> Stall.MEMORY;
          case PAUSED,
              RUNNING_LIMIT,
              RATE_LIMIT,
              KEY_LIMIT,
              SUSPECT,
              ISOLATED,
              NO_CREDIT,
              KEY_BUSY,
              BACKOFF,
              EMPTY ->
              Stall.NONE;
        });
  }

  /** Returns the owner of that name; creates it if it is missing. */
  LeaseOwner owner(String name) {
    if (!owners.containsKey(name) && subscription.hasConsumers()) {
      subscription.services().budget().state().checkConsumer(Subscription.CONSUMER_BYTES);
    }
    return findOrAttach(name, false);
  }

  /** Like {@link #owner}, but never refuses: for an owner that held leases before the restart. */
  LeaseOwner returningOwner(String name) {
    return findOrAttach(name, true);
  }

  private LeaseOwner findOrAttach(String name, boolean restored) {
    LeaseOwner owner = owners.get(name);
    if (owner != null) {
      if (!restored) {
        owner.consumer.unclaimed = false;
      }
      return owner;
    }
    if (owners.size() >= crowded) {
      detachIdle();
      crowded = Math.max(MAX_IDLE_OWNERS, 2 * owners.size());
    }
    ConsumerState consumer =
        subscription.attach(SubscribeOptions.unnamed(), defaults.get(), () -> {});
    consumer.peer(terms::peer);
    consumer.unclaimed = restored;
    return add(name, consumer);
  }

  private LeaseOwner add(String name, ConsumerState consumer) {
    if (owners.isEmpty()) {
      sweep.schedule();
    }
    LeaseOwner owner = new LeaseOwner(this, name, consumer);
    owners.put(name, owner);
    return owner;
  }

  // ---- settling

  /**
   * Acknowledges leases; returns how many. A lease that has expired counts too, as long as its
   * message has not been delivered again.
   */
  public int acknowledge(List<Lease> leases) {
    return subscription.lock.call(() -> {
      int done = 0;
      for (Lease lease : leases) {
        UnackedMessage unacked = lease.unacked;
        boolean latest =
            unacked != null
                && unacked.state != EntryState.SETTLED
                && (unacked.state == EntryState.DEFERRED
                        ? lease.cursor.taken().deliveries(lease.offset())
                        : unacked.attempt)
                    == lease.attempt();
        done += latest ? dispose(lease, Disposition.ACCEPT) : 0;
      }
      return done;
    });
  }

  /** Returns whether a claim holds for a message that has been delivered and is in memory. */
  public boolean holds(Partition partition, LeaseClaim claim) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      UnackedMessage unacked = cursor == null ? null : cursor.taken().findDelivered(claim.offset());
      return unacked != null && claim.holds(unacked.cursor, unacked.message);
    });
  }

  /**
   * Acknowledges a message that has gone back to the group, unless somebody holds it again.
   *
   * @param expired whether the broker is known to have taken the lease back
   */
  public boolean acknowledgeLate(Partition partition, long offset, String owner, boolean expired) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      LeaseOwner last = owners.get(owner);
      if (cursor == null) {
        return false;
      }
      boolean done =
          (last != null
                  && cursor
                          .dispositions()
                          .dispose(last.consumer, offset, offset, Disposition.ACCEPT)
                      > 0)
              || (expired && cursor.dispositions().acceptLate(offset));
      if (expired && !done) {
        subscription.failureLog().lateAcknowledgement(false);
      }
      return done;
    });
  }

  /** Returns leases that no client has received to the group, without counting a failed attempt. */
  public void giveBack(List<Lease> leases) {
    subscription.lock.run(() -> leases.forEach(lease -> settle(lease, Disposition.GIVE_BACK)));
  }

  /** Returns whether the lease's job has been canceled. */
  public boolean isCanceled(Lease lease) {
    return subscription.lock.call(() -> lease.unacked != null && lease.unacked.isCanceled());
  }

  /** Restarts the lease's ack deadline. */
  public boolean renew(Lease lease) {
    return subscription.lock.call(() -> {
      if (lease.held) {
        lease.deliveredNanos = subscription.services().nanos();
      }
      return settle(lease, Disposition.RESTART);
    });
  }

  /**
   * Gives a lease to another owner, and starts its ack deadline again. While two owners hold
   * messages of one key, neither gets further ones.
   */
  public boolean transfer(Lease lease, String owner) {
    return subscription.lock.call(() -> {
      if (!lease.held || lease.owner.name.equals(owner)) {
        return renew(lease);
      }
      owner(owner).takeOver(lease, Objects.requireNonNull(lease.unacked));
      return true;
    });
  }

  /** Returns all leases of an owner as failed attempts, without a backoff; returns how many. */
  public int expire(String owner, String reason) {
    return subscription.lock.call(() -> {
      List<Lease> held = heldBy(owner);
      // Fail a key's last message first. Failing an earlier one would take the later ones back
      // without counting their attempts.
      held.stream()
          .sorted(Comparator.comparingLong(Lease::offset).reversed())
          .forEach(lease -> settle(lease, new Disposition.Retry(0, reason)));
      return held.size();
    });
  }

  /** Answers a lease; returns false if it is no longer held. */
  public boolean settle(Lease lease, Disposition how) {
    return subscription.lock.call(() -> lease.held && dispose(lease, how) > 0);
  }

  private static int dispose(Lease lease, Disposition how) {
    return lease
        .cursor
        .dispositions()
        .dispose(lease.owner.consumer, lease.offset(), lease.offset(), how);
  }

  // ---- listing

  /** Returns the lease on an offset, or null. */
  public @Nullable Lease find(long offset) {
    return subscription.lock.call(() -> index().get(offset));
  }

  /** Returns the lease that an owner holds on an offset of any partition, or null. */
  public @Nullable Lease find(Partition partition, long offset, String owner) {
    return subscription.lock.call(() -> {
      Cursor cursor = subscription.cursor(partition);
      UnackedMessage unacked = cursor == null ? null : cursor.taken().findDelivered(offset);
      Lease lease = unacked == null ? null : unacked.lease;
      return lease != null && lease.owner == owners.get(owner) ? lease : null;
    });
  }

  /** Returns the lease with the highest offset, or null. */
  public @Nullable Lease last() {
    return subscription.lock.call(() -> index().isEmpty() ? null : index().lastEntry().getValue());
  }

  /**
   * Returns up to {@code max} leases from an offset on, in the order of their offsets.
   *
   * @param owner null for those of all owners
   */
  public List<Lease> list(@Nullable String owner, long fromOffset, int max) {
    return subscription.lock.call(() -> {
      if (owner != null && count(owner) <= MAX_SORTED) {
        return heldBy(owner).stream()
            .filter(lease -> lease.partition() == 0 && lease.offset() >= fromOffset)
            .sorted(Comparator.comparingLong(Lease::offset))
            .limit(max)
            .toList();
      }
      List<Lease> found = new ArrayList<>();
      for (Lease lease : index().tailMap(fromOffset, true).values()) {
        if (found.size() == max) {
          break;
        }
        if (owner == null || lease.owner().equals(owner)) {
          found.add(lease);
        }
      }
      return found;
    });
  }

  /** Returns how many leases are held. */
  public int count() {
    return subscription.lock.call(() -> count);
  }

  /** Returns how many leases an owner holds. */
  public int count(String owner) {
    return subscription.lock.call(() -> {
      LeaseOwner found = owners.get(owner);
      return found == null ? 0 : found.consumer.inFlight.size();
    });
  }

  /** Returns the owners that hold leases, and how many each holds. */
  public SortedMap<String, Integer> counts() {
    return subscription.lock.call(() -> {
      SortedMap<String, Integer> counts = new TreeMap<>();
      owners.forEach((name, owner) -> counts.put(name, owner.consumer.inFlight.size()));
      counts.values().removeIf(held -> held == 0);
      return counts;
    });
  }

  private List<Lease> heldBy(String owner) {
    LeaseOwner found = owners.get(owner);
    return found == null ? List.of() : found.held();
  }

  private NavigableMap<Long, Lease> index() {
    if (index == null) {
      index = new TreeMap<>();
      owners.values().forEach(owner -> owner.held().forEach(this::index));
    }
    return index;
  }

  private void index(Lease lease) {
    if (index != null && lease.partition() == 0) {
      index.put(lease.offset(), lease);
    }
  }

  // ---- called by the owners

  void added(Lease lease) {
    count++;
    index(lease);
  }

  void removed(Lease lease, boolean byOwner) {
    count--;
    if (index != null && lease.partition() == 0) {
      index.remove(lease.offset());
    }
    if (!byOwner) {
      Consumer<Lease> revoked = terms.revoked();
      subscription.lock.later(() -> revoked.accept(lease));
    }
  }

  void ended(LeaseOwner owner) {
    owners.remove(owner.name);
    if (owner.consumer.isolation != null && !owner.consumer.isolation.hasConsumers()) {
      processes.remove(owner.process);
    }
    if (owners.isEmpty()) {
      subscription.services().timers().cancel(sweep);
    }
  }

  /** Detaches the owners that have been idle for a whole interval. Runs while there are owners. */
  private final class Sweep extends Timeout {
    void schedule() {
      subscription
          .services()
          .timers()
          .schedule(this, subscription.services().nanos() + SWEEP_NANOS);
    }

    @Override
    protected void fire() {
      subscription.lock.run(() -> {
        for (LeaseOwner owner : List.copyOf(owners.values())) {
          if (owner.isIdle() && !owner.used) {
            owner.consumer.close();
          }
          owner.used = false;
        }
        if (!owners.isEmpty()) {
          schedule();
        }
      });
    }
  }
}
