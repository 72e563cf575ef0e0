package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.QoS;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

// style: one lock over the buffer and its receivers
/**
 * Deliveries that came and were not taken by the application yet; the credit bounds them. The event
 * loop puts, any thread takes; one lock, and no future is completed while it is held.
 */
final class Inbox {
  /** A receiver that waits this long gets what it asks the broker for. */
  private static final long PATIENT_NANOS = 1_000_000_000;

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Deque<Delivery> deliveries = new ArrayDeque<>();
  private final Deque<CompletableFuture<Delivery>> waiters = new ArrayDeque<>();
  private final long limit;
  private final IntConsumer taken;
  private final Runnable wantsMore;
  private final Runnable firstStart;

  /** Whether the next start is worth a report of its own. */
  private volatile boolean tellNextStart = true;

  /** The deliveries at QoS 1 that were taken since {@link #takeStarted}; null if nobody asks. */
  private @Nullable List<Delivery> started;

  /** How many reasons there are to hand nothing out for the moment. */
  private int holds;

  /** How many deliveries the threads that are waiting would take. */
  private long demand;

  private boolean ranDry;
  private int shortBatch;
  private Style style = Style.UNKNOWN;

  /** How many more deliveries the broker may send, as far as the event loop has said. */
  private volatile long onTheWay = Long.MAX_VALUE;

  /** How many were taken out, and how many of them reached somebody; apart only for a moment. */
  private long takenOut;

  private long takenInAll;
  private @Nullable BlipException ended;
  private long resumeAt = -1;
  private boolean severalPlaces;

  /**
   * An empty one.
   *
   * @param limit how many may be taken in all; after the last one it ends by itself
   * @param taken told how many deliveries at QoS 0, which nobody settles, were taken
   * @param wantsMore called when receivers want more than is on the way; must not block
   * @param firstStart called for the first start after {@link #tellNextStart}; must not block
   */
  Inbox(long limit, IntConsumer taken, Runnable wantsMore, Runnable firstStart) {
    this.firstStart = firstStart;
    this.wantsMore = wantsMore;
    this.limit = limit;
    this.taken = taken;
  }

  /** How the program receives. */
  enum Style {
    /** It has not tried yet. */
    UNKNOWN,
    /** It waits for messages, so they can be fetched when it asks. */
    WAITS,
    /** It does not wait, and finds only what was fetched before. */
    POLLS,
    /** It picks messages, and needs to see many. */
    PICKS
  }

  /**
   * What the receivers have and want.
   *
   * @param wanted how many deliveries those that wait would take
   * @param ranDry whether one has found nothing since the last look
   * @param shortBatch the size of a batch that the inbox could fill only in part since then, or 0
   */
  record Demand(int buffered, long wanted, boolean ranDry, int shortBatch, Style style) {}

  /** Looks at the receivers. Event loop. */
  Demand demand() {
    lock.lock();
    try {
      var now = new Demand(deliveries.size(), demand + waiters.size(), ranDry, shortBatch, style);
      ranDry = false;
      shortBatch = 0;
      return now;
    } finally {
      lock.unlock();
    }
  }

  /** Returns how the program receives. */
  Style style() {
    lock.lock();
    try {
      return style;
    } finally {
      lock.unlock();
    }
  }

  /** Says how many deliveries the broker may still send. Event loop. */
  void onTheWay(long count) {
    onTheWay = count;
  }

  /** A receiver is about to wait, or to leave with nothing; the lock is held. */
  private void receives(Style how) {
    style = style == Style.PICKS ? style : how;
    if (deliveries.isEmpty() || how == Style.PICKS) {
      ranDry = true;
      if (Math.max(1, demand + waiters.size()) > onTheWay
          || (how == Style.PICKS && onTheWay < Long.MAX_VALUE)) {
        wantsMore.run();
      }
    }
  }

  /** Begins or ends noting which deliveries are taken. Event loop. */
  void noteStarts(boolean note) {
    lock.lock();
    try {
      started = note ? new ArrayList<>() : null;
    } finally {
      lock.unlock();
    }
  }

  /** Returns the deliveries at QoS 1 that were taken since the last call. Event loop. */
  List<Delivery> takeStarted() {
    lock.lock();
    try {
      List<Delivery> since = started;
      if (since == null || since.isEmpty()) {
        return List.of();
      }
      started = new ArrayList<>(since.size());
      return since;
    } finally {
      lock.unlock();
    }
  }

  /** Has the next start reported at once. Event loop. */
  void tellNextStart() {
    tellNextStart = true;
  }

  /** Returns how many deliveries wait to be taken. */
  int size() {
    lock.lock();
    try {
      return deliveries.size();
    } finally {
      lock.unlock();
    }
  }

  /** Hands nothing out until {@link #resume}: the broker is about to take something back. */
  void hold() {
    lock.lock();
    try {
      holds++;
    } finally {
      lock.unlock();
    }
  }

  /** Ends one {@link #hold}. */
  void resume() {
    lock.lock();
    try {
      holds--;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    serveWaiters();
  }

  private boolean hasNext() {
    return holds == 0 && !deliveries.isEmpty();
  }

  /** Throws away a later attempt of a delivery, if it has not been taken. */
  void removeRetryOf(Delivery settled) {
    lock.lock();
    try {
      deliveries.removeIf(other ->
          other.offset() == settled.offset()
              && other.partition() == settled.partition()
              && other.topic().equals(settled.topic()));
    } finally {
      lock.unlock();
    }
  }

  /** Puts what one frame held. Event loop. */
  void add(List<Delivery> batch) {
    lock.lock();
    try {
      if (ended != null) {
        return;
      }
      deliveries.addAll(batch);
      severalPlaces |= batch.stream().anyMatch(delivery -> delivery.partition() != 0);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    serveWaiters();
  }

  private void serveWaiters() {
    while (true) {
      CompletableFuture<Delivery> waiter;
      Delivery delivery;
      lock.lock();
      try {
        if (waiters.isEmpty() || !hasNext()) {
          return;
        }
        waiter = waiters.removeFirst();
        if (waiter.isDone()) {
          continue;
        }
        delivery = removeFirst();
      } finally {
        lock.unlock();
      }
      if (waiter.complete(delivery)) {
        took(List.of(delivery));
      } else {
        putBack(delivery);
      }
    }
  }

  /** A future was cancelled in the very moment; what it should have got stays first. */
  private void putBack(Delivery delivery) {
    lock.lock();
    try {
      if (ended == null) {
        takenOut--;
        deliveries.addFirst(delivery);
        if (started != null) {
          started.remove(delivery);
        }
        resumeAt = Math.min(resumeAt, delivery.offset());
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Takes 1 to {@code max} deliveries, waiting for the first; an empty list if none came in time.
   *
   * @throws BlipException why this consumer has ended
   */
  List<Delivery> take(int max, long timeoutNanos) throws InterruptedException {
    List<Delivery> batch = new ArrayList<>(Math.min(max, 16));
    lock.lockInterruptibly();
    try {
      await(max, timeoutNanos);
      throwIfEnded();
      while (batch.size() < max && hasNext()) {
        batch.add(removeFirst());
      }
    } finally {
      lock.unlock();
    }
    took(batch);
    return batch;
  }

  private void await(int max, long timeoutNanos) throws InterruptedException {
    demand += max;
    try {
      boolean patient = timeoutNanos >= PATIENT_NANOS;
      boolean found = hasNext();
      shortBatch = found && deliveries.size() < max ? max : shortBatch;
      receives(
          patient
              ? Style.WAITS
              : timeoutNanos == 0 || style == Style.POLLS ? Style.POLLS : Style.WAITS);
      long left = timeoutNanos;
      while (!hasNext() && ended == null && left > 0) {
        left = changed.awaitNanos(left);
      }
      if (!patient && !found && style != Style.PICKS) {
        // A wait that is shorter than a round trip finds only what was fetched before.
        style = hasNext() ? Style.WAITS : Style.POLLS;
      }
    } finally {
      demand -= max;
    }
  }

  /** {@link #take} of one. */
  Optional<Delivery> takeOne(long timeoutNanos) throws InterruptedException {
    List<Delivery> one = take(1, timeoutNanos);
    return one.isEmpty() ? Optional.empty() : Optional.of(one.getFirst());
  }

  /**
   * Takes the first delivery that the predicate accepts, waiting for it; what it does not accept
   * stays where it is.
   */
  Optional<Delivery> takeMatching(Predicate<? super Delivery> wanted, long timeoutNanos)
      throws InterruptedException {
    Delivery found;
    lock.lockInterruptibly();
    try {
      receives(Style.PICKS);
      long left = timeoutNanos;
      found = removeFirst(wanted);
      while (found == null && ended == null && left > 0) {
        left = changed.awaitNanos(left);
        found = removeFirst(wanted);
      }
      if (found == null) {
        throwIfEnded();
        return Optional.empty();
      }
    } finally {
      lock.unlock();
    }
    took(List.of(found));
    return Optional.of(found);
  }

  private @Nullable Delivery removeFirst(Predicate<? super Delivery> wanted) {
    Iterator<Delivery> each = deliveries.iterator();
    while (holds == 0 && each.hasNext()) {
      Delivery delivery = each.next();
      if (wanted.test(delivery)) {
        each.remove();
        return takenOut(delivery);
      }
    }
    return null;
  }

  private void throwIfEnded() {
    if (ended != null) {
      throw BlipException.of(ended.code(), String.valueOf(ended.getMessage()));
    }
  }

  /** The next delivery, as a future; cancelling it gives up the place in the line. */
  CompletableFuture<Delivery> takeAsync() {
    CompletableFuture<Delivery> waiter = new CompletableFuture<>();
    lock.lock();
    try {
      if (ended != null) {
        return CompletableFuture.failedFuture(ended);
      }
      waiters.removeIf(CompletableFuture::isDone);
      waiters.addLast(waiter);
      receives(Style.WAITS);
    } finally {
      lock.unlock();
    }
    serveWaiters();
    return waiter;
  }

  private Delivery removeFirst() {
    return takenOut(deliveries.removeFirst());
  }

  private Delivery takenOut(Delivery delivery) {
    takenOut++;
    if (started != null && delivery.message().qos() == QoS.AT_LEAST_ONCE) {
      started.add(delivery);
      if (tellNextStart) {
        tellNextStart = false;
        firstStart.run();
      }
    }
    resumeAt = Math.max(resumeAt, delivery.offset() + 1);
    return delivery;
  }

  private void took(List<Delivery> batch) {
    int atMostOnce = countAtMostOnce(batch);
    if (atMostOnce > 0) {
      taken.accept(atMostOnce);
    }
    boolean last = false;
    lock.lock();
    try {
      takenInAll += batch.size();
      last = takenInAll == limit && !batch.isEmpty();
    } finally {
      lock.unlock();
    }
    if (last) {
      end(
          new BlipException.Closed(
              "this consumer has reached its limit of " + limit + " messages"));
    }
  }

  private static int countAtMostOnce(Collection<Delivery> some) {
    int atMostOnce = 0;
    for (Delivery delivery : some) {
      atMostOnce += delivery.message().qos() == QoS.AT_MOST_ONCE ? 1 : 0;
    }
    return atMostOnce;
  }

  /** How many more may come, beside those that are here. */
  long room() {
    lock.lock();
    try {
      return limit - takenOut - deliveries.size();
    } finally {
      lock.unlock();
    }
  }

  /** Offsets that the broker has taken back, both ends included. */
  record RevokedRange(CursorState cursor, long from, long to) {}

  private record Partition(String topic, int number) {}

  /**
   * Throws away what is in flight no more, and was not taken. All at once, or a receiver could take
   * a message whose predecessor of the same key is gone already.
   */
  void revoked(List<RevokedRange> ranges) {
    Map<Partition, TreeMap<Long, Long>> ends = new HashMap<>();
    for (RevokedRange range : ranges) {
      ends.computeIfAbsent(
              new Partition(range.cursor().topic(), range.cursor().partition()),
              ignored -> new TreeMap<>())
          .merge(range.from(), range.to(), Math::max);
    }
    lock.lock();
    try {
      deliveries.removeIf(delivery -> {
        TreeMap<Long, Long> some = ends.get(new Partition(delivery.topic(), delivery.partition()));
        Map.Entry<Long, Long> range = some == null ? null : some.floorEntry(delivery.offset());
        return range != null
            && delivery.offset() <= range.getValue()
            && delivery.message().qos() == QoS.AT_LEAST_ONCE;
      });
    } finally {
      lock.unlock();
    }
  }

  /** Throws away what was not taken. */
  void discard() {
    lock.lock();
    try {
      for (Delivery delivery : deliveries) {
        resumeAt = resumeAt < 0 ? delivery.offset() : Math.min(resumeAt, delivery.offset());
      }
      deliveries.clear();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Throws away what was not taken, and forgets how far the application was.
   *
   * @return how many of them were at QoS 0
   */
  int restart() {
    lock.lock();
    try {
      int atMostOnce = countAtMostOnce(deliveries);
      deliveries.clear();
      resumeAt = -1;
      return atMostOnce;
    } finally {
      lock.unlock();
    }
  }

  /**
   * The offset after the last one taken, if all that came so far was of partition 0: where a
   * subscription that the broker has forgotten goes on.
   */
  OptionalLong resumeAt() {
    lock.lock();
    try {
      return resumeAt < 0 || severalPlaces ? OptionalLong.empty() : OptionalLong.of(resumeAt);
    } finally {
      lock.unlock();
    }
  }

  /** Whether anything was ever delivered since the start, or since the last seek. */
  boolean hasBegun() {
    lock.lock();
    try {
      return resumeAt >= 0;
    } finally {
      lock.unlock();
    }
  }

  /** Wakes everybody with the reason, now and from now on; the first reason stays. */
  void end(BlipException reason) {
    List<CompletableFuture<Delivery>> all;
    lock.lock();
    try {
      if (ended != null) {
        return;
      }
      ended = reason;
      deliveries.clear();
      all = List.copyOf(waiters);
      waiters.clear();
      changed.signalAll();
    } finally {
      lock.unlock();
    }
    all.forEach(waiter -> waiter.completeExceptionally(reason));
  }
}
