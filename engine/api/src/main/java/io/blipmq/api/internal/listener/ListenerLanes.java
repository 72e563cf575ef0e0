package io.blipmq.api.internal.listener;

import io.blipmq.api.Delivery;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.internal.GuardedBy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The deliveries that a listener has taken. Each running one has a lane, in which later deliveries
 * with its key or partition wait, and so do its own later attempts. Thread-safe; calls nothing
 * under its lock.
 */
final class ListenerLanes {
  static final int MAX_WAITING = 64;
  static final long SLOW_NANOS = 1_000_000_000;

  private final ListenOptions options;
  private final boolean grouped;
  private final boolean byTopic;

  @GuardedBy("this")
  private final Map<Name, Lane> busy = new HashMap<>();

  /** The running delivery of each lane. */
  @GuardedBy("this")
  private final Set<Delivery> heads = Collections.newSetFromMap(new IdentityHashMap<>(1));

  /**
   * Both counts change under the lock. The intake reads them without it, so handlers do not wait.
   */
  private volatile int running;

  private volatile int waiting;

  /** A delivery without an order has a lane of its own, which its offset names. */
  private record Name(String topic, int partition, @Nullable String key, long offset) {}

  private static final class Lane {
    final ArrayDeque<Delivery> behind = new ArrayDeque<>(1);
    long runningOffset;
    long beganNanos;

    /** Whether the deadline of a waiting delivery has been extended until it starts. */
    boolean extended;

    void begin(Delivery delivery) {
      runningOffset = delivery.offset();
      beganNanos = System.nanoTime();
    }
  }

  ListenerLanes(ListenOptions options, boolean grouped, boolean byTopic) {
    this.options = options;
    this.grouped = grouped;
    this.byTopic = byTopic && options.concurrency() > 1;
  }

  boolean isOrdered(Delivery delivery) {
    return byTopic
        || switch (options.order()) {
          case NONE -> false;
          case PARTITION -> true;
          case KEY -> delivery.message().keyOrNull() != null;
        };
  }

  private Name name(Delivery delivery) {
    if (byTopic) {
      return new Name(delivery.topic(), 0, null, -1);
    }
    String key = options.order() == ListenOptions.Order.KEY ? delivery.message().keyOrNull() : null;
    long offset = isOrdered(delivery) ? -1 : delivery.offset();
    return new Name(delivery.storedIn(), delivery.partition(), key, offset);
  }

  boolean hasRoom() {
    return running < options.concurrency() && waiting < MAX_WAITING;
  }

  synchronized boolean mayWaitLong(Delivery delivery) {
    Lane lane = busy.get(name(delivery));
    return lane != null
        && delivery.offset() != lane.runningOffset
        && (delivery.attempt() > 1 || System.nanoTime() - lane.beganNanos >= SLOW_NANOS);
  }

  /** Returns true if a delivery may run now; otherwise queues it behind its predecessor. */
  synchronized boolean begin(Delivery delivery, boolean extended) {
    Name name = name(delivery);
    Lane lane = busy.get(name);
    if (lane == null) {
      busy.computeIfAbsent(name, absent -> new Lane()).begin(delivery);
      heads.add(delivery);
      running++;
      return true;
    }
    // A redelivery voids the queued attempts of this message and of the later ones.
    while (grouped
        && options.order() != ListenOptions.Order.PARTITION
        && !lane.behind.isEmpty()
        && lane.behind.getLast().offset() >= delivery.offset()) {
      lane.behind.removeLast();
      waiting--;
    }
    lane.behind.add(delivery);
    lane.extended |= extended;
    waiting++;
    return false;
  }

  /** Returns the delivery that runs after a finished one, or frees its lane. */
  synchronized @Nullable Delivery next(Delivery finished) {
    heads.remove(finished);
    Name name = name(finished);
    Lane lane = busy.get(name);
    if (lane == null || lane.behind.isEmpty()) {
      busy.remove(name);
      running--;
      return null;
    }
    waiting--;
    lane.begin(lane.behind.getFirst());
    heads.add(lane.behind.getFirst());
    return lane.behind.remove();
  }

  /** Returns the running and the waiting deliveries. */
  synchronized List<Delivery> all() {
    List<Delivery> all = new ArrayList<>(heads);
    busy.values().forEach(lane -> all.addAll(lane.behind));
    return all;
  }

  synchronized boolean isExtended(Delivery first) {
    return Objects.requireNonNull(busy.get(name(first))).extended;
  }

  /** Returns a running delivery and those behind it, whose extensions the caller must end. */
  synchronized List<Delivery> startingWith(Delivery first) {
    List<Delivery> all = new ArrayList<>(List.of(first));
    Lane lane = busy.get(name(first));
    if (lane != null) {
      lane.extended = false;
      all.addAll(lane.behind);
    }
    return all;
  }

  /** Like {@link #startingWith}, and removes the waiting deliveries. */
  synchronized List<Delivery> clear(Delivery first) {
    List<Delivery> all = startingWith(first);
    if (all.size() > 1) {
      waiting -= all.size() - 1;
      Objects.requireNonNull(busy.get(name(first))).behind.clear();
    }
    return all;
  }
}
