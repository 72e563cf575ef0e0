package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.Plural;
import io.blipmq.api.internal.subscriber.GapReporter;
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

// style: one lock guards the buffer and its receivers
/**
 * Buffers deliveries until the application takes them; the credit bounds their number. The event
 * loop adds, and any thread takes. One lock guards the state, and no future is completed while it
 * is held.
 *
 * <p>A gap has its place among the deliveries, and is reported when a receiver reaches it: on the
 * thread of a blocking receiver, and otherwise on a virtual thread. Other receivers wait meanwhile.
 */
final class Inbox {
  /** A receiver with at least this timeout has time for a fetch from the broker. */
  private static final long PATIENT_NANOS = 1_000_000_000;

  /** Stands for the next of {@link #gaps} among the deliveries. No topic has its name. */
  private static final Delivery GAP = new Delivery("", 0, -1, 0, Message.of(""));

  private final GapReporter reporter;
  private final Deque<Gap> gaps = new ArrayDeque<>(0);
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();
  private final Deque<Delivery> deliveries = new ArrayDeque<>();
  private final Deque<CompletableFuture<Delivery>> waiters = new ArrayDeque<>();
  private final long limit;
  private final IntConsumer taken;
  private final Runnable wantsMore;
  private final Runnable firstStart;

  /** Whether to report at once when the application next starts on a delivery. */
  private volatile boolean tellNextStart = true;

  /** QoS 1 deliveries taken since {@link #takeStarted}; null if starts are not tracked. */
  private @Nullable List<Delivery> started;

  /** The number of active {@link #hold} calls. */
  private int holds;

  /** The total number of deliveries that blocked receivers want. */
  private long demand;

  /** Whether deliveries returned to the broker before the application began to read. */
  private boolean releasedUnread;

  private volatile boolean begun;
  private boolean ranDry;
  private int shortBatch;
  private Style style = Style.UNKNOWN;

  /** The credit that the broker has left, as last published by the event loop. */
  private volatile long brokerCredit = Long.MAX_VALUE;

  /** The counts of deliveries removed from the buffer and handed to a receiver; briefly unequal. */
  private long takenOut;

  private long takenInAll;
  private @Nullable BlipException ended;
  private long resumeAt = -1;
  private boolean severalPartitions;

  /**
   * Creates an empty inbox.
   *
   * @param limit the total number of deliveries after which the inbox ends
   * @param taken receives the number of QoS 0 deliveries taken, which are never settled
   * @param wantsMore called when receivers want more than the broker has credit for; must not block
   * @param firstStart called for the first start after {@link #tellNextStart}; must not block
   */
  Inbox(
      long limit,
      IntConsumer taken,
      Runnable wantsMore,
      Runnable firstStart,
      GapReporter reporter) {
    this.reporter = reporter;
    this.firstStart = firstStart;
    this.wantsMore = wantsMore;
    this.limit = limit;
    this.taken = taken;
  }

  /** How the application receives messages. */
  enum Style {
    /** The application has not called a receive method yet. */
    UNKNOWN,
    /** The application blocks, so messages can be fetched on demand. */
    WAITS,
    /** The application polls, and finds only prefetched messages. */
    POLLS,
    /** The application selects messages with a predicate, and needs to see many. */
    PICKS
  }

  /**
   * A snapshot of the buffer and its receivers.
   *
   * @param wanted the number of deliveries that waiting receivers want
   * @param ranDry whether a receiver has found the buffer empty since the last snapshot
   * @param shortBatch the size of a batch that was only partly filled since then, or 0
   */
  record Demand(int buffered, long wanted, boolean ranDry, int shortBatch, Style style) {}

  /** Takes a snapshot, and resets {@code ranDry} and {@code shortBatch}. Event loop. */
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

  Style style() {
    lock.lock();
    try {
      return style;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Holds the inbox for a release, unless the style has changed since it was found stale. Event
   * loop.
   */
  boolean holdForRelease(Style staleAs) {
    lock.lock();
    try {
      if (style != staleAs) {
        return false;
      }
      holds++;
      releasedUnread |= style == Style.UNKNOWN;
      return true;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Notes that the application begins to read with this timeout. Returns whether it has to fetch
   * the released deliveries first, because it would not wait long enough to find them.
   */
  boolean beginsTooLate(long timeoutNanos) {
    if (begun) {
      return false;
    }
    lock.lock();
    try {
      begun = true;
      boolean first = style == Style.UNKNOWN;
      style = first ? Style.WAITS : style;
      return first && releasedUnread && timeoutNanos < PATIENT_NANOS;
    } finally {
      lock.unlock();
    }
  }

  /** Sets the credit that the broker has left. Event loop. */
  void brokerCredit(long count) {
    brokerCredit = count;
  }

  /** Records a receive call, and asks for more credit if it is needed. Requires the lock. */
  private void receives(Style how) {
    style = style == Style.PICKS ? style : how;
    if (deliveries.isEmpty() || how == Style.PICKS) {
      ranDry = true;
      if (Math.max(1, demand + waiters.size()) > brokerCredit
          || (how == Style.PICKS && brokerCredit < Long.MAX_VALUE)) {
        wantsMore.run();
      }
    }
  }

  /** Turns the tracking of started deliveries on or off. Event loop. */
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

  /** Requests an immediate report when the application next starts on a delivery. Event loop. */
  void tellNextStart() {
    tellNextStart = true;
  }

  /** Returns how many deliveries wait to be taken. */
  int size() {
    lock.lock();
    try {
      return deliveries.size() - gaps.size();
    } finally {
      lock.unlock();
    }
  }

  /** Pauses receivers until {@link #resume}, because the broker is about to revoke deliveries. */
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
    return holds == 0 && !deliveries.isEmpty() && takenOut < limit;
  }

  private static boolean isGap(@Nullable Delivery entry) {
    return entry != null && entry.topic().isEmpty();
  }

  /** Adds a gap after the buffered deliveries. Event loop. */
  void addGap(Gap gap) {
    lock.lock();
    try {
      if (isGap(deliveries.peekLast())) {
        // Gaps in a row are one, so that they cannot pile up.
        Gap earlier = gaps.removeLast();
        gaps.addLast(earlier.isCertain() ? earlier : gap);
      } else if (ended == null) {
        gaps.addLast(gap);
        deliveries.addLast(GAP);
        changed.signalAll();
      }
    } finally {
      lock.unlock();
    }
    serveWaiters();
  }

  /**
   * Reports the first gap, whose place the caller has removed. Requires the lock.
   *
   * @param here whether to report on this thread, releasing the lock meanwhile
   */
  private void reportGap(boolean here) {
    Gap gap = gaps.removeFirst();
    holds++;
    Runnable report =
        () -> {
          try {
            reporter.report(gap);
          } finally {
            resume();
          }
        };
    if (!here) {
      LibraryThreads.start("blipmq-gap", report);
      return;
    }
    lock.unlock();
    try {
      report.run();
    } finally {
      lock.lock();
    }
  }

  /** Discards a buffered redelivery of a message that has been settled. */
  void removeRetryOf(Delivery settled) {
    lock.lock();
    try {
      deliveries.removeIf(other ->
          other.offset() == settled.offset()
              && other.message().qos() == QoS.AT_LEAST_ONCE
              && other.partition() == settled.partition()
              && other.topic().equals(settled.topic()));
    } finally {
      lock.unlock();
    }
  }

  /** Adds the deliveries of one frame. Event loop. */
  void add(List<Delivery> batch) {
    buffer(batch);
    serveWaiters();
  }

  /** Like {@link #add}, but completes no future until {@link #serveWaiters}. */
  void buffer(List<Delivery> batch) {
    lock.lock();
    try {
      if (ended != null) {
        return;
      }
      deliveries.addAll(batch);
      severalPartitions |= batch.stream().anyMatch(delivery -> delivery.partition() != 0);
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Completes the futures for which there are deliveries. */
  void serveWaiters() {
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
        if (isGap(deliveries.peekFirst())) {
          waiters.addFirst(waiter);
          deliveries.removeFirst();
          reportGap(false);
          return;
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

  /** Returns a delivery to the head of the buffer, because its future was just cancelled. */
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
   * Takes 1 to {@code max} deliveries, waiting for the first. Returns an empty list on timeout.
   *
   * @param mayBlock whether the gap listener may run on this thread
   * @throws BlipException if this consumer has ended
   */
  List<Delivery> take(int max, long timeoutNanos, boolean mayBlock) throws InterruptedException {
    List<Delivery> batch = new ArrayList<>(Math.min(max, 16));
    lock.lockInterruptibly();
    try {
      await(max, timeoutNanos, mayBlock);
      throwIfEnded();
      while (batch.size() < max && hasNext() && !isGap(deliveries.peekFirst())) {
        batch.add(removeFirst());
      }
    } finally {
      lock.unlock();
    }
    took(batch);
    return batch;
  }

  private void await(int max, long timeoutNanos, boolean mayBlock) throws InterruptedException {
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
      while (true) {
        if (hasNext() && isGap(deliveries.peekFirst())) {
          deliveries.removeFirst();
          reportGap(mayBlock);
        } else if (hasNext() || ended != null || left <= 0) {
          break;
        } else {
          left = changed.awaitNanos(left);
        }
      }
      if (!patient && !found && style != Style.PICKS) {
        // A wait that is shorter than a round trip finds only prefetched messages.
        style = hasNext() ? Style.WAITS : Style.POLLS;
      }
    } finally {
      demand -= max;
    }
  }

  /** Waits for the first delivery that the predicate accepts. The others stay in the buffer. */
  Optional<Delivery> takeMatching(
      Predicate<? super Delivery> wanted, long timeoutNanos, boolean mayBlock)
      throws InterruptedException {
    Delivery found;
    lock.lockInterruptibly();
    try {
      receives(Style.PICKS);
      long left = timeoutNanos;
      found = removeFirst(wanted, mayBlock);
      while (found == null && ended == null && left > 0) {
        left = changed.awaitNanos(left);
        found = removeFirst(wanted, mayBlock);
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

  private @Nullable Delivery removeFirst(Predicate<? super Delivery> wanted, boolean mayBlock) {
    Iterator<Delivery> each = deliveries.iterator();
    while (hasNext() && each.hasNext()) {
      Delivery delivery = each.next();
      if (isGap(delivery)) {
        each.remove();
        reportGap(mayBlock);
        each = deliveries.iterator();
      } else if (wanted.test(delivery)) {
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

  /** Returns a future for the next delivery. Cancelling it gives up its place in the queue. */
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
              "this consumer has reached its limit of " + Plural.plain(limit, "message")));
    }
  }

  /** Returns how many buffered deliveries have QoS 0. */
  int countAtMostOnce() {
    lock.lock();
    try {
      return countAtMostOnce(deliveries.stream().filter(entry -> !isGap(entry)).toList());
    } finally {
      lock.unlock();
    }
  }

  static int countAtMostOnce(Collection<Delivery> some) {
    int atMostOnce = 0;
    for (Delivery delivery : some) {
      atMostOnce += delivery.message().qos() == QoS.AT_MOST_ONCE ? 1 : 0;
    }
    return atMostOnce;
  }

  /** Returns how many more deliveries the limit allows, beyond those in the buffer. */
  long room() {
    lock.lock();
    try {
      return limit - takenOut - deliveries.size() + gaps.size();
    } finally {
      lock.unlock();
    }
  }

  /** Offsets that the broker has taken back, both ends included. */
  record RevokedRange(CursorState cursor, long from, long to) {}

  private record Partition(String topic, int number) {}

  /**
   * Discards revoked deliveries from the buffer. This is atomic, or a receiver could take a message
   * whose predecessor with the same key has already been revoked.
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

  /** Empties the buffer after the connection is lost; returns what it had. */
  List<Delivery> discard() {
    lock.lock();
    try {
      return resumeBefore(removeAllButGaps());
    } finally {
      lock.unlock();
    }
  }

  /**
   * Like {@link #discard}, but only from the first QoS 1 delivery after the last gap or retained
   * value. The broker may not be able to send the entries before that again.
   */
  List<Delivery> discardUnsettledTail() {
    lock.lock();
    try {
      List<Delivery> all = new ArrayList<>(deliveries);
      int kept = all.size();
      for (int i = kept - 1; i >= 0 && !isGap(all.get(i)) && !all.get(i).isRetained(); i--) {
        kept = all.get(i).message().qos() == QoS.AT_LEAST_ONCE ? i : kept;
      }
      deliveries.clear();
      deliveries.addAll(all.subList(0, kept));
      deliveries.forEach(
          entry -> resumeAt = Math.max(resumeAt, isGap(entry) ? -1 : entry.offset() + 1));
      return resumeBefore(all.subList(kept, all.size()));
    } finally {
      lock.unlock();
    }
  }

  private List<Delivery> resumeBefore(List<Delivery> discarded) {
    for (Delivery delivery : discarded) {
      resumeAt = resumeAt < 0 ? delivery.offset() : Math.min(resumeAt, delivery.offset());
    }
    return discarded;
  }

  private List<Delivery> removeAllButGaps() {
    List<Delivery> removed = deliveries.stream().filter(entry -> !isGap(entry)).toList();
    deliveries.removeIf(entry -> !isGap(entry));
    return removed;
  }

  /** Empties the buffer and forgets the resume position, after a seek; returns what it had. */
  List<Delivery> restart() {
    lock.lock();
    try {
      resumeAt = -1;
      return removeAllButGaps();
    } finally {
      lock.unlock();
    }
  }

  /**
   * Returns the offset at which an unnamed subscription resumes after a reconnect: the one after
   * the last delivery taken. Empty unless all deliveries came from partition 0.
   */
  OptionalLong resumeAt() {
    lock.lock();
    try {
      return resumeAt < 0 || severalPartitions ? OptionalLong.empty() : OptionalLong.of(resumeAt);
    } finally {
      lock.unlock();
    }
  }

  /** Returns whether there is a resume position, since the start or the last seek. */
  boolean hasBegun() {
    lock.lock();
    try {
      return resumeAt >= 0;
    } finally {
      lock.unlock();
    }
  }

  boolean hasEnded() {
    lock.lock();
    try {
      return ended != null;
    } finally {
      lock.unlock();
    }
  }

  /** Fails all current and future receivers. Only the first reason counts. */
  void end(BlipException reason) {
    List<CompletableFuture<Delivery>> all;
    lock.lock();
    try {
      if (ended != null) {
        return;
      }
      ended = reason;
      gaps.clear();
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
