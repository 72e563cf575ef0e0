package io.blipmq.core.subscription;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.attempt.Attempts;
import io.blipmq.core.attempt.Failure;
import io.blipmq.core.port.Outcome;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

// style: one state machine; splitting it would hide the order of its steps
/**
 * The messages that a cursor has read and not settled. Guarded by the subscription's lock.
 *
 * <p>An entry is pending, in flight, waiting for its backoff, or on its way to the dead letters. A
 * pending entry is in {@code held} if the overflow policy kept it, in {@link KeyLanes} if it has a
 * key, and otherwise in {@code returned}. Pending entries go out lowest offset first. An entry that
 * is acknowledged while it is in {@code returned} stays there as settled, and is skipped. {@code
 * unsettled} has every entry that was ever delivered, and {@code undelivered} the others. Messages
 * in {@link InFlightRuns} have no entry yet, so a lookup that may concern them goes through {@link
 * #expanded}.
 *
 * <p>A message that waits long becomes a position in {@link DeferredMessages}, so the number of
 * entries does not grow with the number of waiting messages.
 *
 * <p>An entry that was taken before the backlog reached it is also in {@code ahead}. If it comes
 * back, it is queued only once the backlog has reached it, so that it overtakes nothing.
 */
final class UnackedMessages {
  /** How many entries wait behind busy keys. Further messages become positions, or stay unread. */
  private static final int MAX_PARKED = 4_096;

  /** A message that waits at least this long for a retry becomes a position. */
  private static final long LONG_WAIT_NANOS = 5_000_000_000L;

  /** A century: longer waits would overflow the monotonic clock. */
  private static final long MAX_WAIT_MILLIS = Duration.ofDays(36_500).toMillis();

  private final Cursor cursor;
  private final Subscription subscription;
  private final OffsetMap unsettled = new OffsetMap();
  private final OffsetMap undelivered = new OffsetMap();
  private final KeyLanes lanes;
  private final UnackedMemory memory;

  /** Null until a message becomes a position. */
  private @Nullable DeferredMessages deferred;

  /** How many messages are in the consumers' {@link InFlightRuns}. */
  private int inRuns;

  /** How many entries have a timer for their backoff. */
  private int retrying;

  private final ArrayDeque<UnackedMessage> held = new ArrayDeque<>(1);
  private final PriorityQueue<UnackedMessage> returned =
      new PriorityQueue<>(1, UnackedMessage.BY_OFFSET);

  /** The entries that were taken ahead of the backlog's position; null while there are none. */
  private @Nullable NavigableMap<Long, UnackedMessage> ahead;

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
    cursor.countAcknowledged(to - from);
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
      subscription.expandRuns();
    }
    return unsettled;
  }

  // ---- what is to be delivered

  /** Returns whether a poll may find an entry for any consumer. */
  boolean hasMore() {
    return ready() > 0 || (deferred != null && deferred.justRead);
  }

  /** Returns how many entries any consumer may take, counting one for each key. */
  int ready() {
    return returned.size() + held.size() + lanes.free();
  }

  boolean hasOwned(ConsumerState consumer) {
    return lanes.hasOwned(consumer);
  }

  /** Whether a new message with this key may be delivered to the consumer at once. */
  boolean passes(String key, ConsumerState consumer) {
    return lanes.passes(key, consumer);
  }

  /**
   * Returns whether the cursor must stop reading new messages for now. The cursor becomes ready
   * again when a message is settled, or when the broker's maintenance finds that others have freed
   * memory.
   */
  boolean isFull() {
    return subscription.admission.ofReading(cursor) != null;
  }

  /** Returns how many messages wait behind their keys. */
  long behindKeys() {
    return lanes.pending() + (deferred == null ? 0 : deferred.parked());
  }

  /** Returns whether no further message can wait behind its key. */
  boolean isAtKeyLimit() {
    // Publishers are held back by the cursor's position, which must not run away from the
    // consumers.
    return behindKeys() >= MAX_PARKED
        && (!hasPositions()
            || cursor.holdsPublishersBack()
            || lanes.pendingAtMostOnce() >= MAX_PARKED);
  }

  /** Returns whether any message waits for a retry. */
  boolean hasRetries() {
    return retrying > 0 || (deferred != null && deferred.retries().size() > 0);
  }

  /** Returns whether the messages fill the cursor's share of memory. */
  boolean isBeyondShare() {
    return memory.isBeyondShare();
  }

  /** Queues a new message behind its busy key. */
  void park(long offset, Message message, long deadlineNanos) {
    String key = Objects.requireNonNull(message.keyOrNull());
    KeyLanes.Lane lane = Objects.requireNonNull(lanes.find(key));
    boolean far =
        lane.waitsLong()
            || lane.firstParked() < offset
            || lanes.pending() >= subscription.services().environment().limit(MAX_PARKED);
    if (mayDefer(message) && (far || memory.isCrowded())) {
      requireDeferred().park(key, offset);
    } else {
      var unacked = new UnackedMessage(cursor, offset, message, deadlineNanos);
      enterUndelivered(unacked);
      lanes.add(unacked, key);
    }
  }

  private void enterUndelivered(UnackedMessage unacked) {
    undelivered.add(unacked);
    memory.charge(unacked);
  }

  /** Queues a new message that the overflow policy keeps. */
  void hold(UnackedMessage unacked) {
    enterUndelivered(unacked);
    held.add(unacked);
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
    return row == null ? -1 : row.deliveries;
  }

  KeyLanes.@Nullable Lane lane(Message message) {
    return lanes.find(subscription.laneKey(message));
  }

  /** Returns the unsettled entries that were delivered at least once. */
  List<UnackedMessage> delivered() {
    return expanded().between(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  long heldBytes() {
    return memory.heldBytes();
  }

  int heldCount() {
    return held.size();
  }

  /**
   * Delivers pending entries to a consumer; returns less than {@code max} if it may take no more.
   */
  int deliver(ConsumerState consumer, DeliverySink sink, int max) {
    int count = 0;
    while (count < max) {
      UnackedMessage unacked = next(consumer);
      if (unacked == null) {
        break;
      }
      Refusal refusal =
          subscription.admission.admit(
              DeliveryAdmission.Source.PENDING, cursor, unacked.message, unacked, consumer);
      if (refusal == Refusal.SUSPECT && subscription.keepsLeases()) {
        setAside(unacked);
        if (!subscription.suspects.volunteers(consumer)) {
          continue;
        }
      }
      if (refusal != null || !offer(unacked, consumer, sink)) {
        consumer.refusedSuspect |= refusal == Refusal.SUSPECT;
        cursor.refused = true;
        break;
      }
      count++;
    }
    if (deferred != null) {
      deferred.justRead = false;
      deferred.read();
    }
    return count;
  }

  /** Moves a pending suspect out of the way of other keys. */
  private void setAside(UnackedMessage suspect) {
    if (suspect.lane == null) {
      remove(suspect);
    } else {
      lanes.leave(suspect, true);
    }
    suspect.state = UnackedMessage.State.WAITING;
    suspect.ackDeadlineNanos = subscription.services().nanos();
    subscription.suspects.add(suspect);
  }

  private @Nullable UnackedMessage next(ConsumerState consumer) {
    while (true) {
      UnackedMessage best = UnackedMessage.lower(returned.peek(), lanes.peek(consumer));
      UnackedMessage kept = held.peekFirst();
      if (kept != null && (best == null || kept.offset < best.offset)) {
        String key = subscription.laneKey(kept.message);
        if (key != null && !lanes.passes(key, consumer)) {
          lanes.add(held.removeFirst(), key);
          continue;
        }
        best = kept;
      }
      if (best == null) {
        return null;
      }
      boolean settled = best.state == UnackedMessage.State.SETTLED;
      if (!settled && !hasExpired(best)) {
        return best;
      }
      remove(best);
      if (!settled) {
        cursor.countExpired();
        settle(best, Outcome.EXPIRED);
      }
    }
  }

  /**
   * Whether an entry's TTL has ended. An entry that was taken ahead of the backlog has no TTL
   * deadline, so its topic is asked instead.
   */
  private boolean hasExpired(UnackedMessage unacked) {
    return unacked.deadlineNanos == 0
        ? cursor.isOutOfTurn(unacked.offset) && cursor.brokerTopic().isExpired(unacked.message)
        : unacked.expired(subscription.services().nanos());
  }

  /** Delivers an admitted entry; returns false if the sink refuses it. */
  private boolean offer(UnackedMessage unacked, ConsumerState consumer, DeliverySink sink) {
    QoS qos = unacked.message.qos().min(consumer.qos);

    if (!sink.accept(cursor, unacked.offset, unacked.attempt + 1, qos, unacked.message)) {
      consumer.cancelReservation();
      return false;
    }
    remove(unacked);
    consumer.role.took(unacked.message.size(), qos);
    if (unacked.isSuspect()) {
      subscription.suspectLeftQueue();
    }
    if (unacked.released) {
      subscription.deliveredAgain();
    } else {
      cursor.countDelivered(1);
    }
    if (unacked.attempt > 0 && !unacked.released) {
      cursor.counters.redelivered++;
    }
    unacked.released = false;
    if (qos == QoS.AT_MOST_ONCE) {
      settle(unacked, Outcome.ACKNOWLEDGED);
    } else {
      markInFlight(unacked, consumer);
    }
    return true;
  }

  /** Removes a pending entry from its queue, where it is usually the first. */
  private void remove(UnackedMessage unacked) {
    if (held.peekFirst() == unacked) {
      held.removeFirst();
    } else if (returned.peek() == unacked) {
      returned.poll();
    } else if (unacked.lane != null) {
      lanes.leave(unacked, false);
    } else if (!isAhead(unacked.offset) && !returned.remove(unacked)) {
      held.remove(unacked);
    }
  }

  // ---- positions

  /** Returns the positions; null if there have been none. */
  @Nullable DeferredMessages deferred() {
    return deferred;
  }

  private DeferredMessages requireDeferred() {
    if (deferred == null) {
      deferred = new DeferredMessages(cursor, lanes, memory);
    }
    return deferred;
  }

  /** Whether the journal keeps this cursor's unsettled messages, so that they can be read again. */
  private boolean hasPositions() {
    return subscription.attempts() != null && !cursor.isDeadLetterDesk();
  }

  boolean mayDefer(Message message) {
    return message.qos() == QoS.AT_LEAST_ONCE && hasPositions();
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

  /** Makes a message pending that was a position. */
  void readBack(UnackedMessage unacked, @Nullable Attempts row) {
    enter(unacked, row);
    queue(unacked);
  }

  private void enter(UnackedMessage unacked, @Nullable Attempts row) {
    if (row == null) {
      enterUndelivered(unacked);
    } else {
      unacked.resume(row);
      enter(unacked);
    }
  }

  /** Applies the retention to a long run of positions behind keys, as to the unread backlog. */
  void retire(long floor) {
    if (deferred != null && deferred.parked() + lanes.pending() > MAX_PARKED) {
      deferred.retire(floor);
    }
  }

  // ---- deliveries ahead of the backlog's position

  /**
   * Delivers one specific message, regardless of delivery order, its key and its backoff.
   *
   * @param sink must accept it
   * @return false if it is settled or in flight, has expired, or is not for this subscription
   */
  boolean takeAt(long offset, Message message, ConsumerState consumer, DeliverySink sink) {
    boolean unread = offset >= cursor.position();
    UnackedMessage unacked = unread ? unsettled.get(offset) : find(offset);
    boolean position = isDeferred(offset);
    boolean available =
        unacked == null
            ? position
                || (unread
                    && offset < cursor.partition().visible()
                    && !cursor.settled().contains(offset))
            : isWaiting(unacked);
    if (!available) {
      return false;
    }
    if (cursor.brokerTopic().isExpired(message)) {
      cursor.countExpired();
      cursor.discard(offset, offset + 1, Outcome.EXPIRED);
      return false;
    }
    if (position) {
      unacked = new UnackedMessage(cursor, offset, message, 0);
      cursor.takenAhead(offset);
      Attempts row = requireDeferred().history(offset);
      requireDeferred().remove(offset);
      enter(unacked, row);
    }
    if (unacked == null && !cursor.wants(offset, message)) {
      cursor.discard(offset, offset + 1, Outcome.FILTERED);
      return false;
    }
    if (unacked == null) {
      unacked = enterAhead(offset, message);
    } else if (unacked.state == UnackedMessage.State.WAITING) {
      withdraw(unacked, false);
      unacked.lane = null;
    }
    boolean taken =
        unacked.state != UnackedMessage.State.IN_FLIGHT && offer(unacked, consumer, sink);
    assert taken || !position : "a position was removed but not delivered: " + offset;
    return taken;
  }

  /** Returns a message to its holder from before the restart, ahead of the backlog's position. */
  void restoreAhead(long offset, Message message) {
    if (offset >= cursor.position() && cursor.requireAttempts().holders().containsKey(offset)) {
      enterAhead(offset, message);
    }
  }

  private UnackedMessage enterAhead(long offset, Message message) {
    var unacked = new UnackedMessage(cursor, offset, message, 0);
    Attempts row = cursor.storedAttempts(offset);
    if (row != null) {
      unacked.resume(row);
    }
    if (ahead == null) {
      ahead = new TreeMap<>();
    }
    ahead.put(offset, unacked);
    enter(unacked);
    cursor.takenAhead(offset);
    if (row != null) {
      subscription.keptLeases().restore(unacked);
    }
    return unacked;
  }

  private static boolean isWaiting(UnackedMessage unacked) {
    return unacked.state == UnackedMessage.State.PENDING
        || unacked.state == UnackedMessage.State.WAITING;
  }

  /** Whether an offset was taken ahead of the backlog's position, and is not settled. */
  boolean isAhead(long offset) {
    return ahead != null && ahead.containsKey(offset);
  }

  /** Counts the entries before an offset that were taken ahead of the backlog's position. */
  int aheadBefore(long offset) {
    return ahead == null ? 0 : ahead.size() - ahead.tailMap(offset, true).size();
  }

  /**
   * Returns the first offset in a range that was taken ahead of the backlog and has not been given
   * back; the end of the range if there is none.
   */
  long firstHeldAhead(long from, long to) {
    if (ahead != null) {
      for (UnackedMessage unacked : ahead.subMap(from, to).values()) {
        if (!isWaiting(unacked)) {
          return unacked.offset;
        }
      }
    }
    return to;
  }

  /** Queues the pending entries that were taken ahead of the backlog, once it has passed them. */
  void reached(long position) {
    while (ahead != null && ahead.firstKey() < position) {
      UnackedMessage unacked = ahead.firstEntry().getValue();
      leaveAhead(unacked);
      if (unacked.state == UnackedMessage.State.PENDING) {
        queue(unacked);
      }
    }
  }

  private boolean leaveAhead(UnackedMessage unacked) {
    if (ahead == null || ahead.remove(unacked.offset) == null) {
      return false;
    }
    ahead = ahead.isEmpty() ? null : ahead;
    return true;
  }

  void markInFlight(UnackedMessage unacked, ConsumerState consumer) {
    assert subscription.lock.isHeld() && consumer.ended == null;
    assert unacked.state == UnackedMessage.State.PENDING
            || unacked.state == UnackedMessage.State.WAITING
        : unacked.state;
    unacked.attempt++;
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
    subscription.keptLeases().delivered(unacked);
  }

  /** Moves an in-flight entry to another consumer, without counting a new attempt. */
  void transfer(UnackedMessage unacked, ConsumerState consumer) {
    Objects.requireNonNull(unacked.consumer).removeInFlight(unacked, true);
    unacked.consumer = consumer;
    if (unacked.lane != null) {
      lanes.transferred(unacked);
    }
    consumer.addInFlight(unacked);
    subscription.keptLeases().delivered(unacked);
  }

  private void enter(UnackedMessage unacked) {
    assert unsettled.get(unacked.offset) == null && !isDeferred(unacked.offset)
        : "offset entered twice: " + unacked.offset;
    if (undelivered.size() > 0) {
      undelivered.remove(unacked.offset);
    }
    unacked.delivered = true;
    unsettled.add(unacked);
    memory.charge(unacked);
  }

  /**
   * Restores a message that failed or was in flight before the restart, with its attempts and its
   * remaining backoff.
   *
   * @return false if the journal knows nothing about it
   */
  boolean restore(long offset, Message message, long deadlineNanos) {
    Attempts row = cursor.storedAttempts(offset);
    if (row == null) {
      return false;
    }
    var unacked = new UnackedMessage(cursor, offset, message, deadlineNanos);
    enter(unacked, row);
    if (subscription.keptLeases().restore(unacked)) {
      return true;
    }
    String key = subscription.laneKey(message);
    if (key != null) {
      lanes.await(unacked, key);
    }
    long waitMillis = row.waitMillis(subscription.services().clock());
    unacked.state = UnackedMessage.State.WAITING;
    if (hasKilledTooMany(unacked)) {
      bury(unacked, DeadLetters.Cause.WORKER_LOST, "", null);
    } else if (waitMillis > 0) {
      waitFor(unacked, TimeUnit.MILLISECONDS.toNanos(waitMillis));
    } else {
      backoffOver(unacked);
    }
    return true;
  }

  // ---- settling and taking back

  /** Applies an action to a consumer's deliveries in an inclusive range; returns their number. */
  int dispose(ConsumerState consumer, long from, long to, Disposition disposition) {
    int done = disposeEntries(consumer, from, to, disposition);
    boolean all = done > 0 && done - 1 == to - from;
    if (all || deferred == null || !(disposition instanceof Disposition.Accept(boolean through))) {
      return done;
    }
    long first = through ? consumer.takeFirstDeferred(cursor, to) : from;
    return done + deferred.acceptLate(consumer, first, to, !through);
  }

  private int disposeEntries(ConsumerState consumer, long from, long to, Disposition disposition) {
    boolean oneEntry = from == to && unsettled.get(from) != null;
    int done = oneEntry ? 0 : consumer.runs.dispose(cursor, from, to, disposition);
    if (unsettled.size() == 0 || (done > 0 && done - 1 == to - from)) {
      return done;
    }
    if (to - from >= 0 && to - from < 2L * unsettled.size() + 16) {
      for (long i = 0; i <= to - from; i++) {
        UnackedMessage unacked = unsettled.get(from + i);
        done += unacked != null && dispose(unacked, consumer, disposition) ? 1 : 0;
      }
      return done;
    }
    for (UnackedMessage unacked : unsettled.between(from, to)) {
      done += dispose(unacked, consumer, disposition) ? 1 : 0;
    }
    return done;
  }

  private boolean dispose(UnackedMessage unacked, ConsumerState consumer, Disposition disposition) {
    boolean own =
        unacked.consumer == null
            ? unacked.history != null && consumer.heldLast(unacked.history)
            : unacked.consumer == consumer;
    if (!own || unacked.state != UnackedMessage.State.IN_FLIGHT) {
      return disposition instanceof Disposition.Accept accept
          && (own || !accept.through())
          && acceptLate(unacked, own);
    }
    switch (disposition) {
      case Disposition.Accept ignored -> accept(unacked);
      case Disposition.Retry retry -> {
        subscription.answered();
        long delay =
            retry.delayMillis() < 0
                ? -1
                : TimeUnit.MILLISECONDS.toNanos(Math.min(retry.delayMillis(), MAX_WAIT_MILLIS));
        fail(unacked, DeadLetters.Cause.FAILED, retry.reason(), delay);
      }
      case Disposition.GiveBack back -> {
        unacked.attempt -= back.untouched() ? 1 : 0;
        unacked.released = back.untouched();
        giveBackIfInFlight(unacked);
      }
      case Disposition.Reject reject -> {
        subscription.answered();
        subscription.stalls.failed();
        leaveFlight(unacked, true, true);
        bury(unacked, DeadLetters.Cause.REJECTED, reject.reason(), consumer);
      }
      case Disposition.Start start -> {
        if (start.endsExtension()) {
          unacked.extendedToNanos = null;
        }
        unacked.started = true;
        unacked.sinceNanos = subscription.services().nanos();
        consumer.inFlight.lastStartNanos = unacked.sinceNanos;
      }
      case Disposition.Extend extend -> {
        long wanted =
            subscription.services().nanos()
                + TimeUnit.MILLISECONDS.toNanos(Math.min(extend.millis(), MAX_WAIT_MILLIS));
        Long before = unacked.extendedToNanos;
        unacked.extendedToNanos = before == null ? wanted : Math.max(before, wanted);
        unacked.started = true;
        subscription.keptLeases().extended(unacked);
      }
    }
    return true;
  }

  private void accept(UnackedMessage unacked) {
    cursor.countAcknowledged(1);
    withdraw(unacked, true);
    settle(unacked, Outcome.ACKNOWLEDGED);
  }

  /** Acknowledges a message whose deadline has passed, if no consumer has it; false otherwise. */
  boolean acceptLate(long offset) {
    UnackedMessage unacked = unsettled.get(offset);
    return unacked == null
        ? deferred != null && deferred.acceptLate(null, offset, offset, true) > 0
        : acceptLate(unacked, false);
  }

  private boolean acceptLate(UnackedMessage unacked, boolean byLastConsumer) {
    boolean overdue = unacked.history != null && unacked.history.overdue;
    boolean free =
        unacked.state == UnackedMessage.State.WAITING
            || unacked.state == UnackedMessage.State.PENDING;
    if (!free || !(overdue || byLastConsumer)) {
      return false;
    }
    if (overdue) {
      subscription.failureLog().lateAcknowledgement(true);
    }
    accept(unacked);
    return true;
  }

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
  private void withdraw(UnackedMessage unacked, boolean byConsumer) {
    switch (unacked.state) {
      case IN_FLIGHT -> leaveFlight(unacked, false, byConsumer);
      case WAITING -> {
        waitOver(unacked);
      }
      case PENDING -> {
        if (unacked.lane != null) {
          lanes.leave(unacked, false);
        }
      }
      case DEAD, DEFERRED, SETTLED -> {}
    }
  }

  private void leaveFlight(UnackedMessage unacked, boolean waits, boolean byConsumer) {
    Objects.requireNonNull(unacked.consumer).removeInFlight(unacked, byConsumer);
    if (unacked.lane != null) {
      lanes.leave(unacked, waits);
    }
  }

  private void stopWaiting(UnackedMessage unacked) {
    subscription.suspects.remove(unacked);
    if (unacked.timed) {
      unacked.timed = false;
      retrying--;
      subscription.services().timers().cancel(unacked);
    }
  }

  private void waitOver(UnackedMessage unacked) {
    stopWaiting(unacked);
    if (unacked.lane != null) {
      lanes.waitOver(unacked.lane, unacked.offset);
    }
  }

  /** Takes an entry back at once if it is still in flight, without counting a failed attempt. */
  void giveBackIfInFlight(UnackedMessage unacked) {
    if (unacked.state != UnackedMessage.State.IN_FLIGHT) {
      return;
    }
    rewind(unacked);
    giveBack(unacked);
  }

  private void giveBack(UnackedMessage unacked) {
    leaveFlight(unacked, false, false);
    subscription.keptLeases().returned(unacked);
    makePending(unacked);
  }

  /** Takes back the later messages of this entry's key that are in flight. */
  private void rewind(UnackedMessage unacked) {
    if (unacked.lane != null) {
      lanes.rewind(unacked).forEach(this::giveBack);
    }
  }

  /**
   * Takes an entry in flight back after a failed attempt, or makes it a dead letter.
   *
   * @param delayNanos how long to wait first, negative for the backoff
   */
  void fail(UnackedMessage unacked, DeadLetters.Cause cause, String detail, long delayNanos) {
    ConsumerState consumer = Objects.requireNonNull(unacked.consumer);
    assert unacked.state == UnackedMessage.State.IN_FLIGHT : unacked.state;
    boolean alone = consumer.isolation != null && consumer.isolation.failed(unacked, cause);
    subscription.stalls.failed();
    rewind(unacked);
    leaveFlight(unacked, true, cause == DeadLetters.Cause.FAILED);
    unacked.state = UnackedMessage.State.WAITING;
    if (isPurged(unacked)) {
      backoffOver(unacked);
      return;
    }
    Attempts attempts = unacked.attempts();
    attempts.overdue |=
        cause == DeadLetters.Cause.DEADLINE
            || (cause == DeadLetters.Cause.WORKER_LOST && consumer.isLostAtDeadline());
    if (cause == DeadLetters.Cause.WORKER_LOST) {
      attempts.workerLost(alone);
    } else {
      attempts.failures++;
    }
    boolean exhausted =
        cause == DeadLetters.Cause.WORKER_LOST
            ? hasKilledTooMany(unacked)
            : attempts.failures > subscription.settings().maxRetries();
    if (exhausted && !cursor.readsDeadLetters()) {
      bury(unacked, cause, detail, cause == DeadLetters.Cause.FAILED ? consumer : null);
      return;
    }
    long delay = delayNanos < 0 ? subscription.backoffNanos(attempts.failures) : delayNanos;
    if (cause == DeadLetters.Cause.FAILED) {
      unacked.useReceipt();
    }
    keepFailure(unacked, cause, detail);
    unacked.storeWait(delay);
    if (delay > 0) {
      waitFor(unacked, delay);
    } else {
      backoffOver(unacked);
    }
  }

  private void keepFailure(UnackedMessage unacked, DeadLetters.Cause cause, String detail) {
    var failure =
        new Failure(cause.text(), cause.detail(detail, unacked), subscription.services().millis());
    if (subscription.attempts() != null) {
      cursor.requireAttempts().failed(unacked.attempts(), failure);
    } else if (subscription.named()) {
      memory.keepFailure(unacked, failure);
    }
  }

  private boolean hasKilledTooMany(UnackedMessage unacked) {
    return subscription.countsLostWorkers()
        && !cursor.readsDeadLetters()
        && unacked.attempts().blames >= subscription.settings().maxLostWorkers();
  }

  private void waitFor(UnackedMessage unacked, long delayNanos) {
    unacked.state = UnackedMessage.State.WAITING;
    unacked.ackDeadlineNanos = subscription.services().nanos() + delayNanos;
    boolean readable =
        mayDefer(unacked.message) && !isAhead(unacked.offset) && !cursor.isSettled(unacked.offset);
    if (readable && (delayNanos >= LONG_WAIT_NANOS || memory.isCrowded())) {
      requireDeferred().schedule(unacked, unacked.ackDeadlineNanos);
      resumeIfFull();
    } else {
      subscription.services().timers().schedule(unacked, unacked.ackDeadlineNanos);
      unacked.timed = true;
      retrying++;
    }
  }

  /** Returns whether a purge covers the entry, so that it must not be redelivered. */
  private boolean isPurged(UnackedMessage unacked) {
    return unacked.offset < cursor.partition().purged();
  }

  private void makePending(UnackedMessage unacked) {
    if (isPurged(unacked)) {
      settle(unacked, Outcome.PURGED);
      return;
    }
    unacked.state = UnackedMessage.State.PENDING;
    if (isAhead(unacked.offset)) {
      unacked.lane = null;
    } else {
      queue(unacked);
    }
    subscription.look(cursor);
  }

  /** Queues a pending entry; behind a key that waits long, it becomes a position. */
  private void queue(UnackedMessage unacked) {
    String key = subscription.laneKey(unacked.message);
    if (key == null) {
      returned.add(unacked);
      return;
    }
    lanes.add(unacked, key);
    if (Objects.requireNonNull(unacked.lane).waitsLong()
        && mayDefer(unacked.message)
        && !cursor.isSettled(unacked.offset)) {
      requireDeferred().park(unacked);
    }
  }

  /** Makes an entry pending after its backoff, unless it has been settled meanwhile. */
  void backoffOver(UnackedMessage unacked) {
    if (unacked.state == UnackedMessage.State.WAITING) {
      waitOver(unacked);
      makePending(unacked);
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

  private void settle(UnackedMessage unacked, Outcome outcome) {
    forget(unacked, UnackedMessage.State.SETTLED);
    if (leaveAhead(unacked)) {
      cursor.settleAhead(unacked.offset, unacked.offset + 1, outcome);
    } else {
      cursor.end(unacked.offset, unacked.offset + 1, outcome);
    }
    if (unacked.isSuspect()) {
      subscription.suspectLeftQueue();
    }
    resumeIfFull();
  }

  /** Checks the cursor again after a settlement, if {@link #isFull} may have stopped it. */
  private void resumeIfFull() {
    if (memory.wasBeyondShare()
        || lanes.pending() > 0
        || (deferred != null && deferred.positions().size() > 0)) {
      subscription.look(cursor);
    }
  }

  /** Makes all delivered messages pending at once, without counting a failed attempt. */
  void takeBack() {
    for (UnackedMessage unacked : delivered()) {
      if (unacked.state == UnackedMessage.State.IN_FLIGHT) {
        giveBack(unacked);
      } else if (unacked.state == UnackedMessage.State.WAITING) {
        withdraw(unacked, false);
        makePending(unacked);
      }
    }
    if (deferred != null) {
      deferred.advance(Long.MAX_VALUE);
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
    while (!held.isEmpty() && held.getFirst().offset < offset) {
      settle(held.removeFirst(), outcome);
    }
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
    if (ahead != null && from < to) {
      found.addAll(ahead.subMap(from, to).values());
    }
    for (UnackedMessage unacked : found) {
      if (unacked.state != UnackedMessage.State.SETTLED
          && unacked.state != UnackedMessage.State.DEAD) {
        if (!held.remove(unacked)) {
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

  // ---- dead letters
  /**
   * Makes a dead letter of an entry that is no longer in flight; its key waits until the dead
   * letter is stored.
   *
   * @param asker the consumer whose settlement this is; null if the broker gives up by itself
   */
  private void bury(
      UnackedMessage unacked,
      DeadLetters.Cause cause,
      String detail,
      @Nullable ConsumerState asker) {
    cursor.counters.deadLettered++;
    unacked.state = UnackedMessage.State.DEAD;
    String why = cause.detail(detail, unacked);
    subscription.failureLog().deadLetter(unacked, cause, why);
    if (subscription.settings().deadLetters() && !cursor.readsDeadLetters()) {
      CompletableFuture<?> stored = subscription.sendDeadLetter(unacked, cause, why);
      if (asker != null) {
        asker.awaitDeadLetter(stored);
      }
    } else {
      deadLetterStored(unacked);
    }
  }

  void deadLetterStored(UnackedMessage unacked) {
    if (unacked.state == UnackedMessage.State.DEAD) {
      waitOver(unacked);
      settleDead(unacked);
    }
  }

  private void settleDead(UnackedMessage unacked) {
    boolean often =
        unacked.failures() > subscription.settings().maxRetries()
            || (unacked.isSuspect() && hasKilledTooMany(unacked));
    settle(unacked, often ? Outcome.RETRIES : Outcome.REJECTED);
  }

  /** Keeps an entry for another attempt, because the dead-letter topic has refused it. */
  void deadLetterRefused(UnackedMessage unacked) {
    if (unacked.state == UnackedMessage.State.DEAD) {
      cursor.counters.deadLettered--;
      waitFor(unacked, subscription.settings().retryBackoffMax().toNanos());
    }
  }

  // ---- all entries

  /** Forgets all entries, and releases their memory. */
  void clear() {
    for (UnackedMessage unacked : delivered()) {
      if (unacked.state == UnackedMessage.State.IN_FLIGHT) {
        Objects.requireNonNull(unacked.consumer).removeInFlight(unacked, false);
      } else {
        stopWaiting(unacked);
      }
      forget(unacked, UnackedMessage.State.SETTLED);
    }
    all().toList().forEach(unacked -> forget(unacked, UnackedMessage.State.SETTLED));
    if (deferred != null) {
      deferred.close();
      deferred = null;
    }
    lanes.clear();
    returned.clear();
    ahead = null;
    held.clear();
    subscription.forgetAttempts(cursor);
    subscription.suspectLeftQueue();
  }

  /** Returns the offsets of a range whose entries are pending or wait for a backoff. */
  SortedSet<Long> waitingOffsets(long from, long to) {
    SortedSet<Long> offsets = new TreeSet<>();
    if (from >= to) {
      return offsets;
    }
    for (UnackedMessage unacked : unsettled.between(from, to - 1)) {
      if (isWaiting(unacked)) {
        offsets.add(unacked.offset);
      }
    }
    undelivered.stream().forEach(unacked -> offsets.add(unacked.offset));
    return offsets.subSet(from, to);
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
