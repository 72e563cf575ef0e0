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
 * Keeps key order within a cursor. Each key with unsettled messages has a <i>lane</i>, in which its
 * later messages wait. Guarded by the subscription's lock.
 *
 * <p>Invariant: a lane with pending messages is in exactly one place. It is in {@code free} if any
 * consumer may take them, and in {@code owned} if a consumer has messages of the key in flight. It
 * is in neither while it waits for a backoff, or while a transfer has divided it among consumers.
 * Every change takes the lane out, changes it and puts it back where it belongs.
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

  /** Returns how many messages are pending. */
  int pending() {
    return pending;
  }

  /** Returns how many pending messages have never been delivered. */
  long neverDelivered() {
    return pending == 0
        ? 0
        : lanes.values().stream()
            .flatMap(lane -> lane.pending.stream())
            .filter(unacked -> !unacked.delivered)
            .count();
  }

  /** Returns whether a message is pending that any consumer may take. */
  boolean hasFree() {
    return !free.isEmpty();
  }

  boolean hasOwned(ConsumerState consumer) {
    return owned.containsKey(consumer);
  }

  /** Whether a new message with this key may be delivered to the consumer at once. */
  boolean passes(String key, ConsumerState consumer) {
    Lane lane = lanes.get(key);
    return lane == null || lane.passes(consumer);
  }

  /** Returns the pending entry with the lowest offset that a consumer may take now, or null. */
  @Nullable UnackedMessage peek(ConsumerState consumer) {
    UnackedMessage candidate = free.isEmpty() ? null : free.first().pending.peek();
    TreeSet<Lane> own = owned.get(consumer);
    UnackedMessage other = own == null ? null : own.first().pending.peek();
    if (candidate == null || (other != null && other.offset < candidate.offset)) {
      return other;
    }
    return candidate;
  }

  /** Adds a pending entry to the lane of its key. */
  void add(UnackedMessage unacked, String key) {
    Lane lane = lanes.computeIfAbsent(key, Lane::new);
    detach(lane);
    unacked.lane = lane;
    unacked.state = UnackedMessage.State.PENDING;
    lane.pending.add(unacked);
    pending++;
    attach(lane);
  }

  /** Notes the delivery of an entry, from its lane or straight from the backlog. */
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

  /** Notes that an in-flight entry was transferred to another consumer. */
  void transferred(UnackedMessage unacked) {
    Lane lane = java.util.Objects.requireNonNull(unacked.lane);
    detach(lane);
    lane.owner = null;
    attach(lane);
  }

  /** Returns the later in-flight entries with the same key, which must be taken back with it. */
  List<UnackedMessage> rewind(UnackedMessage unacked) {
    Lane lane = java.util.Objects.requireNonNull(unacked.lane);
    return lane.inFlight.stream().filter(other -> other.offset > unacked.offset).toList();
  }

  /** Removes a pending or in-flight entry from its lane; if it {@code waits}, it blocks the key. */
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

  /** Blocks a key for an entry that waits without having been in flight. */
  void await(UnackedMessage unacked, String key) {
    unacked.lane = lanes.computeIfAbsent(key, Lane::new);
    leave(unacked, true);
  }

  /** Ends an entry's wait, which may unblock its key. */
  void waitOver(UnackedMessage unacked) {
    Lane lane = java.util.Objects.requireNonNull(unacked.lane);
    detach(lane);
    lane.waiting--;
    attach(lane);
  }

  /** Returns the first pending offset; {@code Long.MAX_VALUE} if there is none. */
  long firstPending() {
    return pending == 0
        ? Long.MAX_VALUE
        : lanes.values().stream().mapToLong(Lane::headOffset).min().orElse(Long.MAX_VALUE);
  }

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
   * The unsettled messages of one key: while a consumer holds one of them, the others go to that
   * consumer or wait. A lane exists only while its key has unsettled messages. Guarded by the
   * subscription's lock.
   */
  static final class Lane {
    final String key;

    /** The pending messages, lowest offset first. */
    final PriorityQueue<UnackedMessage> pending =
        new PriorityQueue<>((a, b) -> Long.compare(a.offset, b.offset));

    /** The messages in flight, in the order of their deliveries. */
    final List<UnackedMessage> inFlight = new ArrayList<>(2);

    /** The consumer that holds all in-flight messages; null if no consumer or several hold some. */
    @Nullable ConsumerState owner;

    /** How many messages wait for their backoff, or for their dead letter to be stored. */
    int waiting;

    Lane(String key) {
      this.key = key;
    }

    /** Returns whether a new message of this key may go to a consumer now. */
    boolean passes(ConsumerState consumer) {
      return waiting == 0 && pending.isEmpty() && (inFlight.isEmpty() || owner == consumer);
    }

    long headOffset() {
      UnackedMessage head = pending.peek();
      return head == null ? Long.MAX_VALUE : head.offset;
    }
  }
}
