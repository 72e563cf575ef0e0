package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.port.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: the only place that moves an entry between its states
/**
 * The messages that a cursor has read and not settled. Guarded by the subscription's lock.
 *
 * <p>{@link #move} is the only method that changes the state of an entry, and the collections that
 * depend on it. {@code unsettled} has every entry that was ever delivered, and {@code undelivered}
 * the others. Messages in {@link InFlightRuns} have no entry yet, so a lookup that may concern them
 * goes through {@link #expanded}.
 *
 * <p>A message that waits long becomes a position in {@link DeferredMessages}, so the number of
 * entries does not grow with the number of waiting messages.
 */
final class UnackedMessages {
  private static final long[] NO_CHANGES = {};

  private final Cursor cursor;

  /** The offsets from which the group orders the other way than before: by name or by key. */
  private long[] orderChanges = NO_CHANGES;

  private final Subscription subscription;
  final OffsetMap unsettled = new OffsetMap();
  final OffsetMap undelivered = new OffsetMap();
  final ArrayDeque<UnackedMessage> held = new ArrayDeque<>(1);
  final PriorityQueue<UnackedMessage> returned = new PriorityQueue<>(1, UnackedMessage.BY_OFFSET);
  final KeyLanes lanes;
  final UnackedMemory memory;

  /** Null until a message becomes a position. */
  @Nullable DeferredMessages deferred;

  /** How many messages are in the consumers' {@link InFlightRuns}. */
  private int inRuns;

  /** How many entries are in {@link EntryState#BACKOFF}. */
  private int retrying;

  UnackedMessages(Cursor cursor, Subscription subscription) {
    this.cursor = cursor;
    this.subscription = subscription;
    this.lanes = new KeyLanes(cursor);
    this.memory = new UnackedMemory(subscription);
  }

  // ---- changes of state

  void move(UnackedMessage entry, EntryState to) {
    move(entry, to, false);
  }

  /**
   * Takes an entry out of the collections of its state, and puts it into those of another.
   *
   * @param byConsumer whether the entry's consumer has answered, and so needs no revocation
   */
  void move(UnackedMessage entry, EntryState to, boolean byConsumer) {
    EntryState from = entry.state;
    assert subscription.lock.isHeld() && cursor.taken() == this;
    switch (from) {
      case UNQUEUED, AHEAD, RETURNED, DEAD -> {}
      case IN_RUN -> inRuns--;
      case HELD -> held.remove(entry);
      case PENDING -> {
        // A search for each entry would make a purge quadratic.
        if (entry.lane == null && to != EntryState.SETTLED) {
          returned.remove(entry);
        }
      }
      case IN_FLIGHT -> Objects.requireNonNull(entry.consumer).removeInFlight(entry, byConsumer);
      case BACKOFF -> {
        retrying--;
        subscription.services().timers().cancel(entry);
      }
      case SET_ASIDE -> subscription.suspects.remove(entry);
      case DEFERRED, SETTLED -> throw new IllegalStateException(from + " offset " + entry.offset);
    }
    lanes.leave(entry, to);
    entry.state = to;
    switch (to) {
      case UNQUEUED, AHEAD, RETURNED, DEAD -> {}
      case IN_RUN -> throw new IllegalArgumentException("no entry returns to a run");
      case HELD -> held.add(entry);
      case PENDING -> queue(entry);
      case IN_FLIGHT -> enterFlight(entry, from == EntryState.IN_RUN);
      case BACKOFF -> {
        retrying++;
        subscription.services().timers().schedule(entry, entry.waitEndNanos());
      }
      case SET_ASIDE -> subscription.suspects.add(entry);
      case DEFERRED -> {
        requireDeferred().keepHistory(entry);
        forget(entry);
      }
      case SETTLED -> forget(entry);
    }
  }

  /** Behind a key that waits long, the entry becomes a position at once. */
  private void queue(UnackedMessage entry) {
    String key = laneKey(entry.offset, entry.message);
    if (key == null) {
      returned.add(entry);
    } else if (lanes.add(entry, key).waitsLong() && mayDefer(entry)) {
      requireDeferred().park(entry);
    }
  }

  private void enterFlight(UnackedMessage entry, boolean fromRun) {
    ConsumerState consumer = Objects.requireNonNull(entry.consumer);
    if (!entry.delivered) {
      undelivered.remove(entry.offset);
      add(entry, true);
    }
    if (fromRun) {
      consumer.inFlight.add(entry);
      return;
    }
    String key = laneKey(entry.offset, entry.message);
    if (key != null) {
      lanes.deliver(entry, key, consumer);
    }
    consumer.addInFlight(entry);
  }

  private void add(UnackedMessage entry, boolean delivered) {
    assert unsettled.get(entry.offset) == null && !isDeferred(entry.offset)
        : "offset entered twice: " + entry.offset;
    entry.delivered = delivered;
    (delivered ? unsettled : undelivered).add(entry);
    memory.charge(entry);
  }

  private void forget(UnackedMessage entry) {
    (entry.delivered ? unsettled : undelivered).remove(entry.offset);
    memory.release(entry);
  }

  /**
   * Adds an entry, which the caller must move on.
   *
   * @param row the message's history; null if it has never been delivered
   */
  UnackedMessage enter(long offset, Message message, long deadlineNanos, @Nullable Attempts row) {
    var entry = new UnackedMessage(cursor, offset, message, deadlineNanos);
    if (row != null) {
      entry.resume(row);
    }
    add(entry, row != null);
    return entry;
  }

  /** Gives an entry that is in no queue to a consumer. */
  void markInFlight(UnackedMessage entry, ConsumerState consumer) {
    assert consumer.ended == null && entry.state.isWaiting() : entry.state;
    entry.setAside = false;
    entry.consumer = consumer;
    move(entry, EntryState.IN_FLIGHT);
  }

  /**
   * Makes an entry pending after a delivery or a wait, and wakes the cursor; drops the entry
   * instead if it has ended.
   */
  void requeue(UnackedMessage entry) {
    boolean wasInFlight = entry.state == EntryState.IN_FLIGHT;
    move(entry, EntryState.UNQUEUED);
    if (wasInFlight) {
      subscription.deliveries.returned(entry);
    }
    // A purged or canceled job may run on through a shutdown, and must then keep its lease.
    if (subscription.hasEnded() || !dropIfEnded(entry)) {
      move(entry, cursor.outOfTurn().isAhead(entry.offset) ? EntryState.AHEAD : EntryState.PENDING);
      subscription.checkReady(cursor);
    }
  }

  /** Settles or holds back a waiting entry that {@link DropRules} has ended; else returns false. */
  boolean dropIfEnded(UnackedMessage entry) {
    Outcome ended = DropRules.of(entry);
    if (ended == Outcome.EXPIRED && DropRules.isHeldBack(cursor, entry.message)) {
      move(entry, EntryState.UNQUEUED);
      cursor.redeliveries().holdBack(entry);
    } else if (ended != null) {
      move(entry, EntryState.UNQUEUED);
      cursor.counters().countPassedOver(ended);
      subscription.filter.countIfRejected(ended, entry.message);
      settle(entry, ended, false);
    }
    return ended != null;
  }

  /** Ends an entry in any state, and records its outcome. */
  void settle(UnackedMessage entry, Outcome reported, boolean byConsumer) {
    // A handler that has heard of a cancellation may return without having done its work.
    boolean canceled = entry.isCanceled() && entry.state != EntryState.DEAD;
    Outcome outcome = canceled ? Outcome.CANCELED : reported;
    move(entry, EntryState.SETTLED, byConsumer);
    if (cursor.outOfTurn().leaveAhead(entry)) {
      cursor.settleAhead(entry.offset, entry.offset + 1, outcome);
    } else {
      cursor.end(entry.offset, entry.offset + 1, outcome);
    }
    if (entry.isSuspect()) {
      subscription.consumers.suspectLeftQueue();
    }
    resumeIfFull();
  }

  // ---- first deliveries

  /** Puts a message in flight that the backlog has just delivered. {@link #pollEnded} follows. */
  void deliveredFirst(long offset, Message message, long deadlineNanos, ConsumerState consumer) {
    boolean samePoll = memory.hasUnchargedRuns();
    if (deadlineNanos == 0
        && laneKey(offset, message) == null
        && (samePoll || consumer.connection.takesRuns())
        && memory.addToRun(message)) {
      consumer.runs.add(cursor, offset, message, samePoll);
      inRuns++;
    } else {
      var entry = new UnackedMessage(cursor, offset, message, deadlineNanos);
      entry.countDelivery();
      markInFlight(entry, consumer);
    }
  }

  void pollEnded() {
    memory.chargeRuns();
  }

  /** Settles messages that were acknowledged in {@link InFlightRuns}. The end is exclusive. */
  void runAccepted(long from, long to, long messageBytes) {
    inRuns -= (int) (to - from);
    cursor.counters().countAcknowledged(to - from);
    memory.releaseRun(to - from, messageBytes);
    cursor.end(from, to, Outcome.ACKNOWLEDGED);
    resumeIfFull();
  }

  /** Returns the delivered entries, after creating one for each message in {@link InFlightRuns}. */
  private OffsetMap expanded() {
    if (inRuns > 0) {
      subscription.consumers.expandRuns();
    }
    return unsettled;
  }

  /** Returns the entry of an offset; null if it is settled, unread or a position. */
  @Nullable UnackedMessage find(long offset) {
    UnackedMessage delivered = expanded().get(offset);
    return delivered == null ? undelivered.get(offset) : delivered;
  }

  /** Returns the unsettled entry of an offset if it has been delivered; otherwise null. */
  @Nullable UnackedMessage findDelivered(long offset) {
    return expanded().get(offset);
  }

  /**
   * Returns how often an unsettled message that the cursor has read was delivered; otherwise -1.
   */
  int deliveries(long offset) {
    UnackedMessage unacked = findDelivered(offset);
    if (unacked != null) {
      return unacked.attempt;
    }
    Attempts row = deferred == null ? null : deferred.history(offset);
    return row == null ? -1 : row.deliveries();
  }

  /** Returns the failed attempts of an entry. Leaves the runs alone: they hold first deliveries. */
  int failures(long offset) {
    UnackedMessage delivered = unsettled.get(offset);
    UnackedMessage unacked = delivered == null ? undelivered.get(offset) : delivered;
    return unacked == null ? 0 : unacked.failures();
  }

  KeyLanes.@Nullable Lane lane(long offset, Message message) {
    return lanes.find(laneKey(offset, message));
  }

  /** Returns the key that orders a message; only groups have such an order. */
  @Nullable String laneKey(long offset, Message message) {
    boolean byName = subscription.ordersByName();
    for (long changedAt : orderChanges) {
      byName ^= offset < changedAt;
    }
    return !subscription.named() ? null : byName ? cursor.topicOf(message) : message.keyOrNull();
  }

  /** Keeps the messages that have been read in their lanes, when the group changes its order. */
  void orderChanged() {
    if (count() == 0) {
      orderChanges = NO_CHANGES;
      return;
    }
    boolean anyAhead = cursor.outOfTurn().aheadBefore(Long.MAX_VALUE) > 0;
    orderChanges = Arrays.copyOf(orderChanges, orderChanges.length + 1);
    orderChanges[orderChanges.length - 1] =
        anyAhead ? cursor.parts().recoveredEnd : cursor.position;
  }

  /** Returns the unsettled entries that were delivered at least once. */
  List<UnackedMessage> delivered() {
    return expanded().between(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /** Like {@link #delivered}, without copying or sorting. */
  Stream<UnackedMessage> deliveredInAnyOrder() {
    return expanded().stream();
  }

  long heldBytes() {
    return memory.heldBytes();
  }

  // ---- positions

  /** Returns the positions; null if there have been none. */
  @Nullable DeferredMessages deferred() {
    return deferred;
  }

  DeferredMessages requireDeferred() {
    if (deferred == null) {
      deferred = new DeferredMessages(cursor, lanes, memory);
    }
    return deferred;
  }

  /** Whether the journal keeps this cursor's unsettled messages, so that they can be read again. */
  boolean hasPositions() {
    return subscription.attempts() != null && !cursor.isDeadLetterDesk();
  }

  boolean mayDefer(Message message) {
    return message.qos() == QoS.AT_LEAST_ONCE && hasPositions();
  }

  /** An entry whose offset counts as settled must stay, because the journal may delete it. */
  boolean mayDefer(UnackedMessage entry) {
    return mayDefer(entry.message) && !cursor.isSettled(entry.offset);
  }

  /** Returns whether any message waits for a retry. */
  boolean hasRetries() {
    return retrying > 0 || (deferred != null && deferred.retries().size() > 0);
  }

  boolean isDeferred(long offset) {
    return deferred != null && deferred.positions().contains(offset);
  }

  /** Reads positions again, if consumers could use them. */
  void readDeferred() {
    if (deferred != null) {
      deferred.read();
    }
  }

  /** Moves an in-flight entry to another consumer, without counting a new attempt. */
  void transfer(UnackedMessage unacked, ConsumerState consumer) {
    Objects.requireNonNull(unacked.consumer).removeInFlight(unacked, true);
    unacked.consumer = consumer;
    if (unacked.lane != null) {
      lanes.transferred(unacked);
    }
    consumer.addInFlight(unacked);
  }

  // ---- settling

  /** Returns whether a consumer has this attempt of a message in flight. */
  boolean isInFlight(ConsumerState consumer, long offset, int attempt) {
    consumer.runs.expand();
    UnackedMessage unacked = unsettled.get(offset);
    return unacked != null
        && unacked.state == EntryState.IN_FLIGHT
        && unacked.consumer == consumer
        && unacked.attempt == attempt;
  }

  /**
   * Checks the cursor again after a settlement, if {@link PendingMessages#isFull} may have stopped
   * it.
   */
  void resumeIfFull() {
    if (memory.wasBeyondShare()
        || lanes.pending() > 0
        || (deferred != null && deferred.positions().size() > 0)) {
      subscription.checkReady(cursor);
    }
  }

  /**
   * Settles the entries before an offset, except those on their way to the dead letters.
   *
   * @param inFlight whether to settle the entries in flight too
   */
  void settleBefore(long offset, boolean inFlight, Outcome outcome) {
    for (UnackedMessage unacked : expanded().between(Long.MIN_VALUE, offset - 1)) {
      boolean delivered = unacked.state == EntryState.IN_FLIGHT;
      if (unacked.state != EntryState.DEAD && (inFlight || !delivered)) {
        settle(unacked, outcome, false);
      }
    }
    for (UnackedMessage unacked : undelivered.between(Long.MIN_VALUE, offset - 1)) {
      settle(unacked, outcome, false);
    }
    if (deferred != null) {
      deferred.end(0, offset, outcome);
    }
  }

  /**
   * Settles a range, whoever holds its entries; returns how many there were. The end is exclusive.
   */
  long discard(long from, long to, Outcome outcome) {
    long count = deferred == null ? 0 : deferred.end(from, to, outcome);
    List<UnackedMessage> found = new ArrayList<>();
    for (long offset = from; offset < Math.min(to, cursor.position()); offset++) {
      Optional.ofNullable(find(offset)).ifPresent(found::add);
    }
    found.addAll(cursor.outOfTurn().between(from, to));
    for (UnackedMessage unacked : found) {
      if (unacked.state != EntryState.SETTLED && unacked.state != EntryState.DEAD) {
        settle(unacked, outcome, false);
        count++;
      }
    }
    return count;
  }

  /** The first offset of an entry; {@code Long.MAX_VALUE} if there is none. */
  long firstOffset() {
    return all().mapToLong(unacked -> unacked.offset).min().orElse(Long.MAX_VALUE);
  }

  private Stream<UnackedMessage> all() {
    return Stream.concat(expanded().stream(), undelivered.stream());
  }

  // ---- all entries

  /** Derives the deadlines of the selected messages again. */
  void renewDeadlines(Predicate<Message> which) {
    for (UnackedMessage entry : all().filter(one -> which.test(one.message)).toList()) {
      entry.deadlineNanos = cursor.brokerTopic().recoveredDeadlineNanos(entry.message);
      if (entry.state == EntryState.BACKOFF) {
        long endNanos = entry.isHeldBack() ? subscription.services().nanos() : entry.waitEndNanos();
        subscription.services().timers().schedule(entry, endNanos);
      }
    }
    if (deferred != null) {
      deferred.forgetDeadlines();
    }
  }

  /** Forgets all entries, and releases their memory. */
  void clear() {
    List<UnackedMessage> entries =
        count() == 0
            ? List.of()
            : Stream.concat(delivered().stream(), undelivered.stream()).toList();
    // Empty the queues first, so that no lane offers its next message to a consumer.
    lanes.clear();
    held.clear();
    returned.clear();
    for (UnackedMessage entry : entries) {
      entry.lane = null;
      move(entry, EntryState.SETTLED);
    }
    orderChanges = NO_CHANGES;
    closeDeferred();
    cursor.outOfTurn().clear();
    subscription.journal().forgetAttempts(cursor);
    subscription.consumers.suspectLeftQueue();
  }

  /** Returns whether there is no message, and no read of one is under way. */
  boolean isIdle() {
    return count() == 0 && (deferred == null || !(deferred.isReading() || deferred.justRead));
  }

  void closeDeferred() {
    if (deferred != null) {
      deferred.close();
      deferred = null;
    }
  }

  /** Returns the offsets of a range whose entries are pending or wait for a backoff. */
  SortedSet<Long> waitingOffsets(long from, long to) {
    SortedSet<Long> offsets = new TreeSet<>();
    if (from >= to) {
      return offsets;
    }
    for (UnackedMessage unacked : unsettled.between(from, to - 1)) {
      if (unacked.state.isWaiting()) {
        offsets.add(unacked.offset);
      }
    }
    undelivered.stream().forEach(unacked -> offsets.add(unacked.offset));
    return offsets.subSet(from, to);
  }

  /** Returns whether each message is a waiting entry that {@link DropRules} has ended. */
  boolean haveAllEnded() {
    return count() == undelivered.size() + unsettled.size()
        && all().allMatch(one -> one.state.isWaiting() && DropRules.of(one) != null);
  }

  /** Returns the number of messages. */
  long count() {
    return (deferred == null ? 0 : deferred.positions().size())
        + undelivered.size()
        + unsettled.size()
        + inRuns;
  }

  /** Returns when the oldest message became visible, in milliseconds since 1970; 0 if none. */
  long oldestVisibleMillis() {
    long position = deferred == null ? 0 : deferred.oldestVisibleMillis();
    return LongStream.concat(
            all().mapToLong(one -> one.message.visibleMillis()), LongStream.of(position))
        .filter(millis -> millis != 0)
        .min()
        .orElse(0);
  }
}
