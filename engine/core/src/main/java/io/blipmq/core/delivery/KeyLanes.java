package io.blipmq.core.delivery;

import io.blipmq.api.QoS;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps key order within a cursor. Each key with unsettled messages has a <i>lane</i>, in which its
 * later messages wait: as pending entries, or as positions. Guarded by the subscription's lock.
 *
 * <p>Invariant: a lane with such messages is in at most one place. It is in {@code unread} if the
 * next of them is a position. Otherwise it is in {@code free} if any consumer may take them, and in
 * {@code owned} if a consumer has messages of the key in flight. It is in none while it waits for a
 * backoff, or while a transfer has divided it among consumers. Every change takes the lane out,
 * changes it and puts it back where it belongs.
 */
@SuppressWarnings("ReferenceEquality") // a consumer has no value, only an identity
final class KeyLanes {

  /** The memory of a lane without entries, apart from its key and its positions. */
  private static final int BARE_LANE_BYTES = 104;

  private static final Comparator<Lane> ORDER = Comparator.comparingLong(Lane::headOffset);

  private final Map<String, Lane> lanes = new HashMap<>();
  private final TreeSet<Lane> free = new TreeSet<>(ORDER);
  private final Map<ConsumerState, TreeSet<Lane>> owned = new HashMap<>();
  private final TreeMap<Long, Lane> unread = new TreeMap<>();
  private final Cursor cursor;
  private int pending;
  private int pendingAtMostOnce;
  private long deferredBytes;

  KeyLanes(Cursor cursor) {
    this.cursor = cursor;
  }

  /** Returns how many entries are pending. */
  int pending() {
    return pending;
  }

  /** Returns a copy of a lane's pending entries, lowest offset first. */
  List<UnackedMessage> pending(Lane lane) {
    return lane.pending == null ? List.of() : List.copyOf(lane.pending);
  }

  /** Returns how many pending entries have QoS 0, and so cannot become positions. */
  int pendingAtMostOnce() {
    return pendingAtMostOnce;
  }

  /** Returns how many lanes have an entry that any consumer may take. */
  int free() {
    return free.size();
  }

  /** Returns the memory of the lanes that have positions. */
  long deferredBytes() {
    return deferredBytes;
  }

  boolean hasOwned(ConsumerState consumer) {
    return owned.containsKey(consumer);
  }

  @Nullable Lane find(@Nullable String key) {
    return key == null ? null : lanes.get(key);
  }

  /** Whether a new message with this key may be delivered to the consumer at once. */
  boolean passes(String key, ConsumerState consumer) {
    Lane lane = lanes.get(key);
    return lane == null || (lane.passes(consumer) && (lane.inFlight.isEmpty() || pipelines()));
  }

  /** Returns the pending entry with the lowest offset that a consumer may take now, or null. */
  @Nullable UnackedMessage peek(ConsumerState consumer) {
    TreeSet<Lane> own = owned.get(consumer);
    return UnackedMessage.lower(
        free.isEmpty() ? null : free.first().head, own == null ? null : own.first().head);
  }

  /** Adds a pending entry to the lane of its key, and returns that lane. */
  Lane add(UnackedMessage unacked, String key) {
    Lane lane = detach(key);
    unacked.lane = lane;

    lane.addPending(unacked);
    count(unacked, 1);
    attach(lane);
    return lane;
  }

  /** Notes the delivery of an entry that is not pending in its lane. */
  void deliver(UnackedMessage unacked, String key, ConsumerState consumer) {
    Lane lane = detach(key);
    unacked.lane = lane;
    if (lane.inFlight.isEmpty()) {
      lane.inFlight = new ArrayList<>(2);
      lane.owner = consumer;
    } else if (lane.owner != consumer) {
      lane.owner = null;
    }
    lane.inFlight.add(unacked);
    attach(lane);
  }

  /** Notes that an in-flight entry was transferred to another consumer. */
  void transferred(UnackedMessage unacked) {
    Lane lane = detach(Objects.requireNonNull(unacked.lane));
    lane.owner = null;
    attach(lane);
  }

  /** Returns the later in-flight entries with the same key, which must be taken back with it. */
  List<UnackedMessage> rewind(UnackedMessage unacked) {
    Lane lane = Objects.requireNonNull(unacked.lane);
    return lane.inFlight.stream().filter(other -> other.offset > unacked.offset).toList();
  }

  /**
   * Takes an entry out of its lane before it changes its state, and blocks or unblocks its key. A
   * retry that becomes a position keeps its key blocked.
   */
  void leave(UnackedMessage unacked, EntryState to) {
    Lane lane = unacked.lane;
    if (unacked.state.blocksKey()) {
      if (lane != null && !to.blocksKey() && to != EntryState.DEFERRED) {
        unacked.lane = null;
        waitOver(lane, unacked.offset);
      }
      return;
    }
    String key = to.blocksKey() ? cursor.taken().laneKey(unacked.offset, unacked.message) : null;
    if (lane == null && key != null) {
      lane = lanes.computeIfAbsent(key, Lane::new);
    }
    if (lane == null) {
      return;
    }
    if (detach(lane).removePending(unacked)) {
      count(unacked, -1);
    } else if (!lane.inFlight.isEmpty()) {
      lane.inFlight.remove(unacked);
    }
    if (to.blocksKey()) {
      lane.waits = Arrays.copyOf(lane.waits, lane.waits.length + 1);
      lane.waits[lane.waits.length - 1] = unacked.offset;
    }
    unacked.lane = to.blocksKey() ? lane : null;
    attach(lane);
  }

  /** Ends the wait of an offset, which may unblock its key. */
  void waitOver(Lane lane, long offset) {
    detach(lane);
    long[] others = Arrays.stream(lane.waits).filter(other -> other != offset).toArray();
    assert others.length == lane.waits.length - 1 : "offset did not block its key: " + offset;
    lane.waits = others;
    attach(lane);
  }

  // ---- positions

  /** Notes that a message that blocks a lane has become a position (1), or is one no more (-1). */
  void countDeferredWait(Lane lane, int change) {
    detach(lane).deferredWaits += change;
    assert lane.deferredWaits >= 0 && lane.deferredWaits <= lane.waits.length;
    attach(lane);
  }

  /** Queues a position behind its key. */
  void park(String key, long offset) {
    Lane lane = detach(key);
    if (lane.parked == null) {
      lane.parked = new OffsetRuns();
    }
    lane.parked.add(offset);
    attach(lane);
  }

  /** Removes a lane's first positions, up to one that is still parked. */
  void trim(Lane lane, LongPredicate isParked) {
    OffsetRuns runs = detach(lane).parked;
    while (runs != null && !runs.isEmpty() && !isParked.test(runs.first())) {
      runs.removeFirst();
    }
    lane.parked = runs == null || runs.isEmpty() ? null : runs;
    attach(lane);
  }

  /** Returns the first lane that needs a position at or after this offset to go on, or null. */
  @Nullable Lane nextUnread(long offset) {
    Map.Entry<Long, Lane> next = unread.ceilingEntry(offset);
    return next == null ? null : next.getValue();
  }

  /** Reports every entry in a lane, for {@link EntryInvariants}. */
  void forEach(BiConsumer<UnackedMessage, EntryInvariants.Place> visitor) {
    for (Lane lane : lanes.values()) {
      pending(lane).forEach(one -> visitor.accept(one, EntryInvariants.Place.LANE_PENDING));
      lane.inFlight.forEach(one -> visitor.accept(one, EntryInvariants.Place.LANE_IN_FLIGHT));
      for (long offset : lane.waits) {
        if (!cursor.taken().isDeferred(offset)) {
          visitor.accept(
              Objects.requireNonNull(
                  cursor.taken().unsettled.get(offset), "a key waits for nothing"),
              EntryInvariants.Place.LANE_WAITS);
        }
      }
    }
  }

  void clear() {
    lanes.clear();
    free.clear();
    owned.clear();
    unread.clear();
    pending = 0;
    pendingAtMostOnce = 0;
    deferredBytes = 0;
  }

  /**
   * Returns whether a consumer may hold several messages of one key. Under a limit, a message that
   * waited for its key at a consumer would waste a slot. Consumers do not know that a group orders
   * by name, and would run such messages at the same time.
   */
  private boolean pipelines() {
    return !cursor.subscription.admission.isLimited() && !cursor.subscription.ordersByName();
  }

  private void count(UnackedMessage unacked, int change) {
    pending += change;
    pendingAtMostOnce += unacked.message.qos() == QoS.AT_MOST_ONCE ? change : 0;
  }

  private Lane detach(String key) {
    return detach(lanes.computeIfAbsent(key, Lane::new));
  }

  private Lane detach(Lane lane) {
    deferredBytes -= lane.deferredBytes();
    if (lane.parked != null) {
      unread.remove(lane.firstParked());
    }
    if (lane.head != null) {
      free.remove(lane);
      TreeSet<Lane> own = lane.owner == null ? null : owned.get(lane.owner);
      if (own != null && own.remove(lane) && own.isEmpty()) {
        owned.remove(lane.owner);
      }
    }
    return lane;
  }

  private void attach(Lane lane) {
    deferredBytes += lane.deferredBytes();
    if (!lane.findOwner() || lane.isBlocked()) {
      return;
    }
    ConsumerState owner = lane.owner;
    if (lane.firstParked() < lane.headOffset()) {
      unread.put(lane.firstParked(), lane);
      cursor.taken().readDeferred();
    } else if (lane.head != null && owner == null) {
      free.add(lane);
    } else if (lane.head != null && owner != null && pipelines()) {
      owned.computeIfAbsent(owner, key -> new TreeSet<>(ORDER)).add(lane);
      cursor.subscription.dispatcher.owes(owner, cursor);
    } else if (owner == null) {
      lanes.remove(lane.key, lane);
    }
  }

  /**
   * The unsettled messages of one key: while a consumer holds one of them, the others go to that
   * consumer or wait. A million keys can wait for a retry, so a lane keeps no empty collection.
   */
  static final class Lane {
    private static final long[] NO_WAITS = {};

    final String key;

    /** The pending entries, and the one with the lowest offset; null if there are none. */
    private @Nullable TreeSet<UnackedMessage> pending;

    private @Nullable UnackedMessage head;

    /**
     * The positions, including any that were settled or taken meanwhile; null if there are none.
     */
    private @Nullable OffsetRuns parked;

    /** The messages in flight, in the order of their deliveries. */
    private List<UnackedMessage> inFlight = List.of();

    /** The consumer that holds all in-flight messages; null if no consumer or several hold some. */
    private @Nullable ConsumerState owner;

    /** The offsets that wait for their backoff, or for their dead letter to be stored. */
    private long[] waits = NO_WAITS;

    /** How many of those are positions. */
    private int deferredWaits;

    private Lane(String key) {
      this.key = key;
    }

    boolean isBlocked() {
      return waits.length > 0;
    }

    /** Whether the lane waits for a retry that has become a position, and so probably for long. */
    boolean waitsLong() {
      return deferredWaits > 0;
    }

    /** Returns the first position; {@code Long.MAX_VALUE} if there is none. */
    long firstParked() {
      return parked == null ? Long.MAX_VALUE : parked.first();
    }

    long nextParked(long offset) {
      return parked == null ? Long.MAX_VALUE : parked.ceiling(offset);
    }

    int pendingCount() {
      return pending == null ? 0 : pending.size();
    }

    /** Returns the lowest offset in any state. */
    long firstOffset() {
      return LongStream.concat(Arrays.stream(waits), inFlight.stream().mapToLong(one -> one.offset))
          .reduce(Math.min(headOffset(), firstParked()), Math::min);
    }

    private boolean passes(ConsumerState consumer) {
      return !isBlocked()
          && head == null
          && parked == null
          && (inFlight.isEmpty() || owner == consumer);
    }

    private long headOffset() {
      return head == null ? Long.MAX_VALUE : head.offset;
    }

    private void addPending(UnackedMessage unacked) {
      if (pending == null) {
        pending = new TreeSet<>(UnackedMessage.BY_OFFSET);
      }
      boolean added = pending.add(unacked);
      assert added : "offset pending twice: " + unacked.offset;
      head = UnackedMessage.lower(head, unacked);
    }

    private boolean removePending(UnackedMessage unacked) {
      if (pending == null || unacked.offset < headOffset() || !pending.remove(unacked)) {
        return false;
      }
      head = pending.isEmpty() ? null : pending.first();
      pending = head == null ? null : pending;
      return true;
    }

    /** Updates the owner; returns false if several consumers hold messages. */
    private boolean findOwner() {
      if (inFlight.isEmpty()) {
        inFlight = List.of();
        owner = null;
      } else if (owner == null) {
        ConsumerState first = inFlight.getFirst().consumer;
        owner = inFlight.stream().allMatch(unacked -> unacked.consumer == first) ? first : null;
      }
      return inFlight.isEmpty() || owner != null;
    }

    private long deferredBytes() {
      return parked == null && deferredWaits == 0
          ? 0
          : BARE_LANE_BYTES
              + MemoryBudget.textBytes(key)
              + (parked == null ? 0 : parked.memoryBytes());
    }
  }
}
