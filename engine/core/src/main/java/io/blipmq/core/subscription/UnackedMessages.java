package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.port.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The messages that a cursor has read and not settled. Guarded by the subscription's lock.
 *
 * <p>An entry is pending, in flight, waiting for its backoff, or on its way to the dead letters.
 * {@link PendingMessages}, {@link Dispositions} and {@link Redeliveries} move it between these
 * states. {@code unsettled} has every entry that was ever delivered, and {@code undelivered} the
 * others. Messages in {@link InFlightRuns} have no entry yet, so a lookup that may concern them
 * goes through {@link #expanded}.
 *
 * <p>A message that waits long becomes a position in {@link DeferredMessages}, so the number of
 * entries does not grow with the number of waiting messages.
 */
public final class UnackedMessages {

  private final Cursor cursor;
  private final Subscription subscription;
  final OffsetMap unsettled = new OffsetMap();
  private final OffsetMap undelivered = new OffsetMap();
  final KeyLanes lanes;
  final UnackedMemory memory;

  /** Null until a message becomes a position. */
  @Nullable DeferredMessages deferred;

  /** How many messages are in the consumers' {@link InFlightRuns}. */
  private int inRuns;

  UnackedMessages(Cursor cursor, Subscription subscription) {
    this.cursor = cursor;
    this.subscription = subscription;
    this.lanes = new KeyLanes(cursor);
    this.memory = new UnackedMemory(subscription);
  }

  // ---- first deliveries

  /** Puts a message in flight that the backlog has just delivered. {@link #pollEnded} follows. */
  void deliveredFirst(long offset, Message message, long deadlineNanos, ConsumerState consumer) {
    boolean samePoll = memory.hasUnchargedRuns();
    if (deadlineNanos == 0
        && subscription.laneKey(message) == null
        && (samePoll || consumer.connection.takesRuns())
        && memory.addToRun(message)) {
      consumer.runs.add(cursor, offset, message, samePoll);
      inRuns++;
    } else {
      markInFlight(new UnackedMessage(cursor, offset, message, deadlineNanos), consumer);
    }
  }

  void pollEnded() {
    memory.chargeRuns();
  }

  /** Settles messages that were acknowledged in {@link InFlightRuns}. The end is exclusive. */
  void runAccepted(long from, long to, long messageBytes) {
    inRuns -= (int) (to - from);
    cursor.counters.countAcknowledged(to - from);
    memory.releaseRun(to - from, messageBytes);
    cursor.end(from, to, Outcome.ACKNOWLEDGED);
    resumeIfFull();
  }

  /** Adds the entry for a message of a run, whose memory is already counted. */
  void enterFromRun(UnackedMessage unacked) {
    inRuns--;
    unacked.charged = true;
    enter(unacked);
  }

  /** Returns the delivered entries, after creating one for each message in {@link InFlightRuns}. */
  private OffsetMap expanded() {
    if (inRuns > 0) {
      subscription.consumers.expandRuns();
    }
    return unsettled;
  }

  /** Returns whether the messages fill the cursor's share of memory. */
  boolean isBeyondShare() {
    return memory.isBeyondShare();
  }

  void enterUndelivered(UnackedMessage unacked) {
    undelivered.add(unacked);
    memory.charge(unacked);
  }

  /** Returns the entry of an offset; null if it is settled, unread or a position. */
  public @Nullable UnackedMessage find(long offset) {
    UnackedMessage delivered = expanded().get(offset);
    return delivered == null ? undelivered.get(offset) : delivered;
  }

  /** Returns the unsettled entry of an offset if it has been delivered; otherwise null. */
  public @Nullable UnackedMessage findDelivered(long offset) {
    return expanded().get(offset);
  }

  /**
   * Returns how often an unsettled message that the cursor has read was delivered; otherwise -1.
   */
  public int deliveries(long offset) {
    UnackedMessage unacked = findDelivered(offset);
    if (unacked != null) {
      return unacked.attempt;
    }
    Attempts row = deferred == null ? null : deferred.history(offset);
    return row == null ? -1 : row.deliveries();
  }

  public KeyLanes.@Nullable Lane lane(Message message) {
    return lanes.find(subscription.laneKey(message));
  }

  /** Returns the unsettled entries that were delivered at least once. */
  public List<UnackedMessage> delivered() {
    return expanded().between(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  /** Like {@link #delivered}, without copying or sorting. */
  public Stream<UnackedMessage> deliveredInAnyOrder() {
    return expanded().stream();
  }

  public long heldBytes() {
    return memory.heldBytes();
  }

  // ---- positions

  /** Returns the positions; null if there have been none. */
  public @Nullable DeferredMessages deferred() {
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

  public boolean isDeferred(long offset) {
    return deferred != null && deferred.positions().contains(offset);
  }

  /** Reads positions again, if consumers could use them. */
  void readDeferred() {
    if (deferred != null) {
      deferred.read();
    }
  }

  void enter(UnackedMessage unacked, @Nullable Attempts row) {
    if (row == null) {
      enterUndelivered(unacked);
    } else {
      unacked.resume(row);
      enter(unacked);
    }
  }

  public void markInFlight(UnackedMessage unacked, ConsumerState consumer) {
    assert subscription.lock.isHeld() && consumer.ended == null;
    assert unacked.state == UnackedMessage.State.PENDING
            || unacked.state == UnackedMessage.State.WAITING
        : unacked.state;
    unacked.attempt++;
    unacked.setAside = false;
    if (!unacked.delivered) {
      enter(unacked);
    }
    unacked.state = UnackedMessage.State.IN_FLIGHT;
    unacked.consumer = consumer;
    String key = subscription.laneKey(unacked.message);
    if (key != null) {
      lanes.deliver(unacked, key, consumer);
    }
    consumer.addInFlight(unacked);
    subscription.deliveries.delivered(unacked);
  }

  /** Moves an in-flight entry to another consumer, without counting a new attempt. */
  public void transfer(UnackedMessage unacked, ConsumerState consumer) {
    Objects.requireNonNull(unacked.consumer).removeInFlight(unacked, true);
    unacked.consumer = consumer;
    if (unacked.lane != null) {
      lanes.transferred(unacked);
    }
    consumer.addInFlight(unacked);
    subscription.deliveries.delivered(unacked);
  }

  void enter(UnackedMessage unacked) {
    assert unsettled.get(unacked.offset) == null && !isDeferred(unacked.offset)
        : "offset entered twice: " + unacked.offset;
    if (undelivered.size() > 0) {
      undelivered.remove(unacked.offset);
    }
    unacked.delivered = true;
    unsettled.add(unacked);
    memory.charge(unacked);
  }

  // ---- settling

  /** Returns whether a consumer has this attempt of a message in flight. */
  boolean isInFlight(ConsumerState consumer, long offset, int attempt) {
    consumer.runs.expand();
    UnackedMessage unacked = unsettled.get(offset);
    return unacked != null
        && unacked.state == UnackedMessage.State.IN_FLIGHT
        && unacked.consumer == consumer
        && unacked.attempt == attempt;
  }

  /** Removes an entry from its consumer, from its backoff, or from its key's queue. */
  void withdraw(UnackedMessage unacked, boolean byConsumer) {
    switch (unacked.state) {
      case IN_FLIGHT -> leaveFlight(unacked, false, byConsumer);
      case WAITING -> {
        cursor.redeliveries.waitOver(unacked);
      }
      case PENDING -> {
        if (unacked.lane != null) {
          lanes.leave(unacked, false);
        }
      }
      case DEAD, DEFERRED, SETTLED -> {}
    }
  }

  void leaveFlight(UnackedMessage unacked, boolean waits, boolean byConsumer) {
    Objects.requireNonNull(unacked.consumer).removeInFlight(unacked, byConsumer);
    if (unacked.lane != null) {
      lanes.leave(unacked, waits);
    }
  }

  /** Removes an entry that is in no queue, and releases its memory. */
  void forget(UnackedMessage unacked, UnackedMessage.State state) {
    OffsetMap entries = unacked.delivered ? unsettled : undelivered;
    assert entries.get(unacked.offset) == unacked : "entry removed twice: " + unacked.offset;
    entries.remove(unacked.offset);
    memory.release(unacked);
    unacked.state = state;
  }

  void settle(UnackedMessage unacked, Outcome reported) {
    // A handler that has heard of a cancellation may return without having done its work.
    Outcome outcome = unacked.isCanceled() ? Outcome.CANCELED : reported;
    forget(unacked, UnackedMessage.State.SETTLED);
    if (cursor.outOfTurn.leaveAhead(unacked)) {
      cursor.settleAhead(unacked.offset, unacked.offset + 1, outcome);
    } else {
      cursor.end(unacked.offset, unacked.offset + 1, outcome);
    }
    if (unacked.isSuspect()) {
      subscription.consumers.suspectLeftQueue();
    }
    resumeIfFull();
  }

  /**
   * Checks the cursor again after a settlement, if {@link PendingMessages#isFull} may have stopped
   * it.
   */
  void resumeIfFull() {
    if (memory.wasBeyondShare()
        || lanes.pending() > 0
        || (deferred != null && deferred.positions().size() > 0)) {
      subscription.look(cursor);
    }
  }

  /**
   * Settles the entries before an offset, except those on their way to the dead letters.
   *
   * @param inFlight whether to settle the entries in flight too
   */
  void settleBefore(long offset, boolean inFlight, Outcome outcome) {
    for (UnackedMessage unacked : expanded().between(Long.MIN_VALUE, offset - 1)) {
      boolean delivered = unacked.state == UnackedMessage.State.IN_FLIGHT;
      if (unacked.state != UnackedMessage.State.DEAD && (inFlight || !delivered)) {
        withdraw(unacked, false);
        settle(unacked, outcome);
      }
    }
    cursor.pending.settleHeldBefore(offset, outcome);
    for (UnackedMessage unacked : undelivered.between(Long.MIN_VALUE, offset - 1)) {
      lanes.leave(unacked, false);
      settle(unacked, outcome);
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
    found.addAll(cursor.outOfTurn.between(from, to));
    for (UnackedMessage unacked : found) {
      if (unacked.state != UnackedMessage.State.SETTLED
          && unacked.state != UnackedMessage.State.DEAD) {
        if (!cursor.pending.removeHeld(unacked)) {
          withdraw(unacked, false);
        }
        settle(unacked, outcome);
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

  /** Forgets all entries, and releases their memory. */
  void clear() {
    for (UnackedMessage unacked : delivered()) {
      if (unacked.state == UnackedMessage.State.IN_FLIGHT) {
        Objects.requireNonNull(unacked.consumer).removeInFlight(unacked, false);
      } else {
        cursor.redeliveries.stopWaiting(unacked);
      }
      forget(unacked, UnackedMessage.State.SETTLED);
    }
    all().toList().forEach(unacked -> forget(unacked, UnackedMessage.State.SETTLED));
    if (deferred != null) {
      deferred.close();
      deferred = null;
    }
    lanes.clear();
    cursor.pending.clear();
    cursor.outOfTurn.clear();
    subscription.journal().forgetAttempts(cursor);
    subscription.consumers.suspectLeftQueue();
  }

  /** Returns the offsets of a range whose entries are pending or wait for a backoff. */
  public SortedSet<Long> waitingOffsets(long from, long to) {
    SortedSet<Long> offsets = new TreeSet<>();
    if (from >= to) {
      return offsets;
    }
    for (UnackedMessage unacked : unsettled.between(from, to - 1)) {
      if (unacked.isWaiting()) {
        offsets.add(unacked.offset);
      }
    }
    undelivered.stream().forEach(unacked -> offsets.add(unacked.offset));
    return offsets.subSet(from, to);
  }

  /** Returns whether each message is a waiting entry that {@link DropRules} has ended. */
  boolean haveAllEnded() {
    return count() == undelivered.size() + unsettled.size()
        && all().allMatch(one -> one.isWaiting() && DropRules.of(one) != null);
  }

  /** Returns the number of messages. */
  long count() {
    return (deferred == null ? 0 : deferred.positions().size())
        + undelivered.size()
        + unsettled.size()
        + inRuns;
  }

  /** Returns the oldest message's creation time, in milliseconds since 1970; 0 if none. */
  long oldestCreatedMillis() {
    long position = deferred == null ? 0 : deferred.oldestCreatedMillis();
    return LongStream.concat(
            all().mapToLong(one -> one.message.createdMillis()), LongStream.of(position))
        .filter(created -> created != 0)
        .min()
        .orElse(0);
  }
}
