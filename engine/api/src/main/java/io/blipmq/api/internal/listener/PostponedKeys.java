package io.blipmq.api.internal.listener;

import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.WorkTracker;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a listener without a group has postponed. Its broker keeps no order among
 * redeliveries, so the listener holds the postponed delivery and the later ones of its key. They
 * stay in flight, and pass through the intake again one at a time.
 *
 * <p>Thread-safe, if the calls for one key run one at a time. It calls no consumer under its lock.
 */
final class PostponedKeys {
  /** The prefetch bounds the number of deliveries, and this their payloads. */
  private static final long MAX_BYTES = 24 << 20;

  /** How often an intake that takes nothing checks whether the consumer has ended. */
  private static final long CHECK_NANOS = 100_000_000;

  private final Consumer consumer;
  private final WorkTracker<Delivery> tracker;
  private final Runnable wake;

  @GuardedBy("this")
  private final Map<Key, ArrayDeque<Held>> keys = new HashMap<>(0);

  /** The first deliveries of keys whose time has come. */
  @GuardedBy("this")
  private final Queue<Held> due = new ArrayDeque<>(0);

  /** These change under the lock, and spare other deliveries the lock. */
  private volatile boolean empty = true;

  private volatile boolean hasDue;
  private volatile long bytes;

  @GuardedBy("this")
  private boolean watching;

  /** Whether new deliveries have the next turn, so that due ones cannot starve them. */
  @GuardedBy("this")
  private boolean yields;

  private record Key(String topic, int partition, @Nullable String key) {
    Key(Delivery delivery) {
      this(delivery.storedIn(), delivery.partition(), delivery.message().keyOrNull());
    }
  }

  private static final class Held {
    final long sinceNanos = System.nanoTime();

    /** The newest delivery of the message, which comes again after a reconnect or a seek. */
    Delivery delivery;

    /** What the intake has taken in its place. */
    @Nullable Delivery taken;

    @Nullable Future<?> timer;
    int retries;

    Held(Delivery delivery) {
      this.delivery = delivery;
    }

    long nanosToLive() {
      long ttlMillis = delivery.message().ttlMillis();
      return ttlMillis == 0
          ? Long.MAX_VALUE
          : TimeUnit.MILLISECONDS.toNanos(ttlMillis) - (System.nanoTime() - sinceNanos);
    }
  }

  /** Creates an empty set, which runs {@code wake} when the intake should look again. */
  PostponedKeys(Consumer consumer, WorkTracker<Delivery> tracker, Runnable wake) {
    this.consumer = consumer;
    this.tracker = tracker;
    this.wake = wake;
  }

  /** Holds the delivery of a running call, which has used up this many retries. */
  void postpone(Delivery delivery, int retries, long delayNanos) {
    var ignored = consumer.extend(delivery, WorkTracker.UNTIL_STARTED);
    synchronized (this) {
      Held known = first(delivery);
      Held held = known == null ? add(delivery) : known;
      held.retries = retries;
      held.timer = LibraryThreads.after(Math.min(delayNanos, held.nanosToLive()), () -> ring(held));
    }
  }

  /** Returns the delivery to handle now, or null if this one has to wait for its key. */
  @Nullable Delivery admit(Delivery taken) {
    if (empty || taken.message().qos() == QoS.AT_MOST_ONCE) {
      return taken;
    }
    Delivery resumed;
    synchronized (this) {
      ArrayDeque<Held> line = keys.get(new Key(taken));
      if (line == null) {
        return taken;
      }
      resumed = resumeOrHold(line, taken);
    }
    if (resumed == null) {
      var ignored = consumer.extend(taken, WorkTracker.UNTIL_STARTED);
    } else {
      tracker.restart(List.of(resumed));
    }
    return resumed;
  }

  @GuardedBy("this")
  @SuppressWarnings("ReferenceEquality") // a repeat may equal the delivery that it repeats
  private @Nullable Delivery resumeOrHold(ArrayDeque<Held> line, Delivery taken) {
    if (line.getFirst().taken == taken) {
      line.getFirst().taken = null;
      return line.getFirst().delivery;
    }
    if (taken.offset() <= line.getLast().delivery.offset()) {
      for (Held held : line) {
        // A broker that has lost messages reuses their offsets, but not their creation times.
        if (held.delivery.offset() == taken.offset()
            && held.delivery.message().createdMillis() == taken.message().createdMillis()) {
          held.delivery = taken;
          return null;
        }
      }
    }
    add(taken);
    return null;
  }

  @GuardedBy("this")
  private Held add(Delivery delivery) {
    var held = new Held(delivery);
    keys.computeIfAbsent(new Key(delivery), absent -> new ArrayDeque<>(1)).add(held);
    empty = false;
    count(delivery.size());
    return held;
  }

  @GuardedBy("this")
  private void count(long moreBytes) {
    long all = bytes + moreBytes;
    bytes = all;
    if (all >= MAX_BYTES && !watching) {
      watching = true;
      var ignored = LibraryThreads.after(CHECK_NANOS, this::check);
    }
  }

  private void check() {
    synchronized (this) {
      watching = false;
      count(0);
    }
    wake.run();
  }

  /** Returns the entry of a running call's delivery, if it has been held. */
  @SuppressWarnings("ReferenceEquality") // the call has the entry's own delivery
  private synchronized @Nullable Held first(Delivery delivery) {
    ArrayDeque<Held> line = keys.get(new Key(delivery));
    return line != null && line.getFirst().delivery == delivery ? line.getFirst() : null;
  }

  /** Returns how many retries the delivery of a running call has used up before. */
  int retries(Delivery delivery) {
    Held held = empty ? null : first(delivery);
    return held == null ? 0 : held.retries;
  }

  /** Returns whether the delivery of a running call has been held for its whole time to live. */
  boolean hasExpired(Delivery delivery) {
    Held held = empty ? null : first(delivery);
    return held != null && held.nanosToLive() <= 0;
  }

  /** Notes a call that has ended without postponing, so that the next of its key is due. */
  void finished(Delivery delivery) {
    if (empty || first(delivery) == null) {
      return;
    }
    synchronized (this) {
      var key = new Key(delivery);
      ArrayDeque<Held> line = Objects.requireNonNull(keys.get(key));
      count(-line.remove().delivery.size());
      if (line.isEmpty()) {
        keys.remove(key);
        empty = keys.isEmpty();
      } else {
        due.add(line.getFirst());
        hasDue = true;
      }
    }
    wake.run();
  }

  private void ring(Held held) {
    synchronized (this) {
      due.add(held);
      hasDue = true;
    }
    wake.run();
  }

  boolean hasDue() {
    return hasDue;
  }

  /** Returns whether the intake should take nothing now. */
  boolean blocksIntake() {
    return !hasDue && isFull();
  }

  private boolean isFull() {
    return bytes >= MAX_BYTES && !tracker.hasEnded();
  }

  /** Returns a due delivery, or null if the intake should ask its consumer. */
  @Nullable Delivery takeDue() {
    if (!hasDue) {
      return null;
    }
    boolean full = isFull();
    synchronized (this) {
      Held held = yields && !full ? null : due.poll();
      yields = held != null;
      hasDue = !due.isEmpty();
      if (held == null) {
        return null;
      }
      held.taken = held.delivery;
      return held.delivery;
    }
  }

  /** Removes and returns all deliveries, once the listener's last call has returned. */
  synchronized List<Delivery> clear() {
    List<Delivery> all = new ArrayList<>();
    for (ArrayDeque<Held> line : keys.values()) {
      Future<?> timer = line.getFirst().timer;
      if (timer != null) {
        timer.cancel(false);
      }
      line.forEach(held -> all.add(held.delivery));
    }
    keys.clear();
    due.clear();
    bytes = 0;
    return all;
  }
}
