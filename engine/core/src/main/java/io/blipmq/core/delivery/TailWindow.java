package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.delivery.tail.TailPath;
import io.blipmq.core.port.Blocking;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.ObjLongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The unsettled deliveries that a subscription has made from its tails. Guarded by the
 * subscription's lock.
 *
 * <p>Like {@link InFlightRuns}, it only starts and acknowledges messages. Anything else gives the
 * partition a cursor, with the entries that its deliveries would have had.
 */
final class TailWindow {
  /** The memory of a delivery without its message, if it is the only one of its partition. */
  private static final int DELIVERY_BYTES = 176;

  /** The memory that a partition takes in addition once one of its deliveries comes back. */
  private static final long CURSOR_BYTES = Subscription.CURSOR_BYTES + CursorParts.BYTES;

  /** A window may hold this many deliveries whatever the others hold, unless memory is full. */
  static final int MIN_SIZE = 32;

  /** A search that passes this many deliveries ends in a cursor, which finds them by hash. */
  private static final int MAX_PASSED = 64;

  private final Subscription subscription;
  private final TailMemberships memberships;
  private final MemoryBudget memory;

  /** The deliveries by cursor id. */
  private final Map<Integer, Pair> pairs = new LinkedHashMap<>(0);

  /** How many cursors the budget expects this window to need. */
  private int expectedCursors;

  private int size;
  private long bytes;
  private long lastDeliveryNanos;
  private @Nullable Unsettled youngest;

  /** The latest delivery that was followed by one at QoS 0. */
  private @Nullable Unsettled beforeAtMostOnce;

  /** A first delivery. */
  static final class Unsettled {
    final long offset;
    final Message message;
    private final long deadlineNanos;
    private long sinceNanos;
    private boolean started;

    Unsettled(long offset, Message message, long deadlineNanos) {
      this.offset = offset;
      this.message = message;
      this.deadlineNanos = deadlineNanos;
    }

    boolean hasExpired(long nowNanos) {
      return deadlineNanos != 0 && nowNanos >= deadlineNanos;
    }
  }

  private record Pair(
      TailMember member, TailPartition source, ConsumerState consumer, Queue<Unsettled> queue) {
    void takeCursor() {
      member.cursors.require(source);
    }
  }

  TailWindow(Subscription subscription, TailMemberships memberships) {
    this.subscription = subscription;
    this.memberships = memberships;
    this.memory = subscription.services().budget();
  }

  /** Returns whether a cursor has to decide on the next delivery at QoS 1. */
  boolean needsCursor(ConsumerState consumer) {
    return !consumer.connection.takesRuns()
        || (!memory.isWithinShare(bytes) && !memberships.budget.isCrowded());
  }

  /** Returns whether the next delivery at QoS 1 must wait. None does while memory is ample. */
  boolean isFull() {
    return !memberships.budget.canAffordWindows()
        && ((size >= MIN_SIZE && memberships.budget.areWindowsFull())
            || (size > 0 && memberships.budget.isExhausted())
            || !memory.isWithinShare(bytes))
        && memberships.budget.isCrowded();
  }

  /** Adds a delivery, and starts its deadline. */
  void add(TailMember member, TailPartition source, ConsumerState consumer, Unsettled delivery) {
    Integer id = member.cursors.named(source).id();
    Pair pair = pairs.get(id);
    if (pair == null) {
      pair = new Pair(member, source, consumer, new ArrayDeque<>(1));
      pairs.put(id, pair);
      countPair(source, 1);
    }
    lastDeliveryNanos = subscription.services().nanos();
    delivery.sinceNanos = lastDeliveryNanos;
    delivery.started = !consumer.inFlight.reported;
    pair.queue.add(delivery);
    youngest = delivery;
    memory.hold(delivery.message);
    subscription.admission.share.add(count(delivery, 1));
    consumer.inFlight.checkAt(lastDeliveryNanos + consumer.inFlight.deadlineNanos());
  }

  private void countPair(TailPartition source, int change) {
    source.countInFlight(change);
    // Rationing would not keep this window from filling to its minimum again.
    expectCursors(Math.max(MIN_SIZE, pairs.size()));
  }

  /** Reserves the minimum before the first delivery, or earlier windows would take its room. */
  void reserve() {
    if (expectedCursors == 0
        && !memberships.members.isEmpty()
        && subscription.consumers.all().stream().anyMatch(one -> one.qos == QoS.AT_LEAST_ONCE)) {
      expectCursors(MIN_SIZE);
    }
  }

  /** Notes that the subscription has left its last tail. */
  void end() {
    expectCursors(0);
  }

  private void expectCursors(int cursors) {
    if (cursors != expectedCursors) {
      memberships.budget.countExpected((cursors - expectedCursors) * CURSOR_BYTES);
      expectedCursors = cursors;
    }
  }

  private void release(Unsettled delivery) {
    youngest = delivery == youngest ? null : youngest;
    beforeAtMostOnce = delivery == beforeAtMostOnce ? null : beforeAtMostOnce;
    memory.release(delivery.message);
    subscription.admission.share.release(count(delivery, -1));
  }

  /** Counts a delivery in or out, and returns its memory. */
  private long count(Unsettled delivery, int change) {
    long all = (long) DELIVERY_BYTES + delivery.message.memoryBytes();
    size += change;
    bytes += change * all;
    memory.take((long) change * DELIVERY_BYTES);
    memberships.budget.countWindows((long) change * DELIVERY_BYTES);
    return all;
  }

  /**
   * Acknowledges or starts the deliveries in an inclusive range, and returns their number. If it
   * cannot, it gives the partition a cursor and returns 0.
   */
  int dispose(int cursorId, long from, long to, Disposition action) {
    Pair pair = pairs.get(cursorId);
    if (pair == null) {
      return 0;
    }
    boolean accepts = action instanceof Disposition.Accept;
    boolean far = pair.queue.size() > MAX_PASSED && from > pair.queue.element().offset + MAX_PASSED;
    if (far || !(accepts || action instanceof Disposition.Start)) {
      pair.takeCursor();
      return 0;
    }
    int done = 0;
    for (Iterator<Unsettled> each = pair.queue.iterator(); each.hasNext(); ) {
      Unsettled delivery = each.next();
      if (delivery.offset > to) {
        break;
      }
      if (delivery.offset < from) {
        continue;
      }
      done++;
      if (accepts) {
        each.remove();
        release(delivery);
      } else {
        delivery.started = true;
        delivery.sinceNanos = subscription.services().nanos();
        pair.consumer.inFlight.lastStartNanos = delivery.sinceNanos;
      }
    }
    if (accepts && done > 0) {
      accepted(cursorId, pair, done);
    }
    return done;
  }

  private void accepted(int cursorId, Pair pair, int count) {
    if (pair.queue.isEmpty()) {
      pairs.remove(cursorId);
      countPair(pair.source, -1);
    }
    pair.member.cursors.counters.countAcknowledged(pair.source, count);
    subscription.answered();
    subscription.stalls.succeeded(count);
    pair.consumer.connection.runAccepted(count);
    if (memberships.turn.isPaused()) {
      memberships.turn.resume();
    }
  }

  /** Gives a new cursor the deliveries of its partition; returns their number. */
  int moveTo(Cursor cursor) {
    Pair pair = pairs.remove(cursor.id());
    if (pair == null) {
      return 0;
    }
    Blocking.reached(TailPath.WINDOW_TO_CURSOR);
    AckDeadlines deadlines = pair.consumer.inFlight;
    for (Unsettled delivery : pair.queue) {
      // The topic's TTL may have been raised since the delivery.
      long deadline =
          delivery.deadlineNanos == 0 || delivery.message.ttlMillis() > 0
              ? delivery.deadlineNanos
              : DropRules.deadlineNanos(cursor, delivery.offset, delivery.message);
      var entry = new UnackedMessage(cursor, delivery.offset, delivery.message, deadline);
      if (delivery == beforeAtMostOnce && !delivery.started) {
        pair.consumer.connection.precededAtMostOnce(entry, delivery.sinceNanos);
      }
      release(delivery);
      entry.countDelivery();
      cursor.taken().markInFlight(entry, pair.consumer);
      entry.started = delivery.started;
      entry.sinceNanos = delivery.sinceNanos;
      deadlines.checkAgain(entry, delivery.sinceNanos + deadlines.deadlineNanos());
    }
    countPair(pair.source, -1);
    return pair.queue.size();
  }

  /** Moves all deliveries to cursors. */
  void expand() {
    List.copyOf(pairs.values()).forEach(Pair::takeCursor);
  }

  /**
   * Moves the deliveries that {@link AckDeadlines} would take back to cursors. Returns when to
   * check the others.
   */
  long expandOverdue(AckDeadlines deadlines, long now) {
    long next = now + deadlines.deadlineNanos();
    for (Pair pair : List.copyOf(pairs.values())) {
      for (Unsettled one : pair.queue) {
        long due = deadlines.dueNanos(one.started, one.sinceNanos);
        if (due > now) {
          next = Math.min(next, due);
        } else if (one.started
            || one.hasExpired(now)
            || one.offset < pair.source.partition().purged()) {
          pair.takeCursor();
          break;
        } else {
          subscription.stalls.deadlinePassed(one.sinceNanos);
        }
      }
    }
    return next;
  }

  /** Forgets a member's deliveries, and reports them as revoked if their consumer stays. */
  void forget(TailMember member) {
    for (Map.Entry<Integer, Pair> one : List.copyOf(pairs.entrySet())) {
      Pair pair = one.getValue();
      if (pair.member != member) {
        continue;
      }
      if (pair.consumer.ended == null) {
        pair.takeCursor();
      } else {
        pairs.remove(one.getKey());
        pair.queue.forEach(this::release);
        countExpired(pair);
        countPair(pair.source, -1);
      }
    }
  }

  private void countExpired(Pair pair) {
    Partition partition = pair.source.partition();
    var counters = new CursorCounters(subscription, subscription.stalls, partition);
    long now = subscription.services().nanos();
    for (Unsettled one : pair.queue) {
      if (one.hasExpired(now) && one.offset >= partition.purged() && !subscription.hasEnded()) {
        counters.countPassedOver(Outcome.EXPIRED);
      }
    }
  }

  /** Notes a delivery at QoS 0, which the earlier ones must not follow. */
  void tookAtMostOnce() {
    beforeAtMostOnce = youngest == null ? beforeAtMostOnce : youngest;
  }

  // ---- reports

  int size() {
    return size;
  }

  long bytes() {
    return bytes;
  }

  long lastDeliveryNanos() {
    return lastDeliveryNanos;
  }

  /** Returns a partition's deliveries, by offset. */
  Collection<Unsettled> of(int cursorId) {
    Pair pair = pairs.get(cursorId);
    return pair == null ? List.of() : pair.queue;
  }

  /** Visits each partition with its number of deliveries. */
  void visitSizes(ObjLongConsumer<TailPartition> visitor) {
    pairs.values().forEach(pair -> visitor.accept(pair.source, pair.queue.size()));
  }

  LongStream sinceNanos() {
    return all().mapToLong(one -> one.sinceNanos);
  }

  long started() {
    return all().filter(one -> one.started).count();
  }

  private Stream<Unsettled> all() {
    return pairs.values().stream().flatMap(pair -> pair.queue.stream());
  }
}
