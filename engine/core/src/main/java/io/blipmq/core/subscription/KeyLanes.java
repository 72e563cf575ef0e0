package io.blipmq.core.subscription;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The lanes of a cursor: which keys are busy, and what waits behind them. Guarded by the
 * subscription's lock.
 *
 * <p>Invariant: a lane with something to deliver is in exactly one place: {@code free} if any
 * consumer may have it, {@code owned} of its owner if that one has messages of the key in flight,
 * and nowhere if it waits for a backoff, or if a transfer has divided it among consumers. Every
 * change takes the lane out, changes it and puts it back where it belongs.
 */
final class KeyLanes {
  private final Map<String, Lane> lanes = new HashMap<>();
  private final TreeSet<Lane> free = new TreeSet<>(ORDER);
  private final Map<ConsumerState, TreeSet<Lane>> owned = new HashMap<>();
  private final Cursor cursor;
  private int pending;

  private static final Comparator<Lane> ORDER =
      Comparator.comparingLong(Lane::headOffset).thenComparing(lane -> lane.key);

  KeyLanes(Cursor cursor) {
    this.cursor = cursor;
  }

  /** How many messages are to be delivered. */
  int pending() {
    return pending;
  }

  /** How many of them no consumer has had yet. */
  long neverDelivered() {
    return pending == 0
        ? 0
        : lanes.values().stream()
            .flatMap(lane -> lane.pending.stream())
            .filter(unacked -> !unacked.delivered)
            .count();
  }

  /** Whether something is to be delivered that any consumer may have. */
  boolean hasFree() {
    return !free.isEmpty();
  }

  boolean hasOwned(ConsumerState consumer) {
    return owned.containsKey(consumer);
  }

  /** Whether a new message of that key may go to a consumer at once. */
  boolean passes(String key, ConsumerState consumer) {
    Lane lane = lanes.get(key);
    return lane == null || lane.passes(consumer);
  }

  /** The lowest entry that a consumer may have now, or null. */
  @Nullable UnackedMessage peek(ConsumerState consumer) {
    UnackedMessage candidate = free.isEmpty() ? null : free.first().pending.peek();
    TreeSet<Lane> own = owned.get(consumer);
    UnackedMessage other = own == null ? null : own.first().pending.peek();
    if (candidate == null || (other != null && other.offset < candidate.offset)) {
      return other;
    }
    return candidate;
  }

  /** An entry is to be delivered. */
  void add(UnackedMessage unacked, String key) {
    Lane lane = lanes.computeIfAbsent(key, Lane::new);
    detach(lane);
    unacked.lane = lane;
    unacked.state = UnackedMessage.State.PENDING;
    lane.pending.add(unacked);
    pending++;
    attach(lane);
  }

  /** An entry goes to a consumer, from the lane or straight from the log. */
  void deliver(UnackedMessage unacked, String key, ConsumerState consumer) {
    Lane lane = lanes.computeIfAbsent(key, Lane::new);
    detach(lane);
    unacked.lane = lane;
    if (lane.pending.remove(unacked)) {
      pending--;
    }
    lane.owner = lane.inFlight.isEmpty() || lane.owner == consumer ? consumer : null;
    lane.inFlight.add(unacked);
    attach(lane);
  }

  /** An entry in flight has gone to another consumer. */
  void transferred(UnackedMessage unacked) {
    Lane lane = java.util.Objects.requireNonNull(unacked.lane);
    detach(lane);
    lane.owner = null;
    attach(lane);
  }

  /** An entry comes back from its consumer, and those of its key behind it with it. */
  List<UnackedMessage> rewind(UnackedMessage unacked) {
    Lane lane = java.util.Objects.requireNonNull(unacked.lane);
    return lane.inFlight.stream().filter(other -> other.offset > unacked.offset).toList();
  }

  /** An entry is with no consumer any more, and not (yet) to be delivered. */
  void leave(UnackedMessage unacked, boolean waits) {
    Lane lane = java.util.Objects.requireNonNull(unacked.lane);
    detach(lane);
    if (lane.pending.remove(unacked)) {
      pending--;
    }
    lane.inFlight.remove(unacked);
    if (waits) {
      lane.waiting++;
    }
    attach(lane);
  }

  /** An entry waits, without having been in flight; its key waits with it. */
  void await(UnackedMessage unacked, String key) {
    unacked.lane = lanes.computeIfAbsent(key, Lane::new);
    leave(unacked, true);
  }

  /** An entry that waited does so no more. */
  void waitOver(UnackedMessage unacked) {
    Lane lane = java.util.Objects.requireNonNull(unacked.lane);
    detach(lane);
    lane.waiting--;
    attach(lane);
  }

  /** The first offset that is to be delivered; {@code Long.MAX_VALUE} if there is none. */
  long firstPending() {
    return pending == 0
        ? Long.MAX_VALUE
        : lanes.values().stream().mapToLong(Lane::headOffset).min().orElse(Long.MAX_VALUE);
  }

  /** Shows everything that is to be delivered. */
  void forEachPending(java.util.function.Consumer<UnackedMessage> seen) {
    lanes.values().forEach(lane -> lane.pending.forEach(seen));
  }

  void clear() {
    lanes.clear();
    free.clear();
    owned.clear();
    pending = 0;
  }

  private void detach(Lane lane) {
    free.remove(lane);
    TreeSet<Lane> own = lane.owner == null ? null : owned.get(lane.owner);
    if (own != null && own.remove(lane) && own.isEmpty()) {
      owned.remove(lane.owner);
    }
  }

  private void attach(Lane lane) {
    if (lane.inFlight.isEmpty()) {
      lane.owner = null;
    } else if (lane.owner == null) {
      ConsumerState first = lane.inFlight.getFirst().consumer;
      if (!lane.inFlight.stream().allMatch(unacked -> unacked.consumer == first)) {
        return;
      }
      lane.owner = first;
    }
    ConsumerState owner = lane.owner;
    if (lane.pending.isEmpty() && lane.waiting == 0 && owner == null) {
      lanes.remove(lane.key);
    } else if (lane.pending.isEmpty() || lane.waiting > 0) {
      return;
    } else if (owner == null) {
      free.add(lane);
    } else {
      owned.computeIfAbsent(owner, key -> new TreeSet<>(ORDER)).add(lane);
      cursor.subscription.owes(owner, cursor);
    }
  }

  /**
   * The unsettled messages of one key: while one of them is with a consumer, the others go to the
   * same one or wait. Exists only as long as there are any. Guarded by the subscription's lock.
   */
  static final class Lane {
    final String key;

    /** To be delivered, lowest offset first. */
    final PriorityQueue<UnackedMessage> pending =
        new PriorityQueue<>((a, b) -> Long.compare(a.offset, b.offset));

    /**
     * With {@link #owner} now, in the order of their deliveries, which is that of their offsets.
     */
    final List<UnackedMessage> inFlight = new ArrayList<>(2);

    /** Who has all of them; null if there are none, or if several consumers have some. */
    @Nullable ConsumerState owner;

    /** How many wait for their backoff, or are on their way to the dead letters. */
    int waiting;

    Lane(String key) {
      this.key = key;
    }

    /** Whether a message of this key that comes behind all others may go to a consumer now. */
    boolean passes(ConsumerState consumer) {
      return waiting == 0 && pending.isEmpty() && (inFlight.isEmpty() || owner == consumer);
    }

    long headOffset() {
      UnackedMessage head = pending.peek();
      return head == null ? Long.MAX_VALUE : head.offset;
    }
  }
}
