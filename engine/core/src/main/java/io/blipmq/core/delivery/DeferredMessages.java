package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.core.delivery.attempt.AttemptTable;
import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.attempt.RetrySchedule;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.runtime.Timeout;
import java.util.Objects;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The messages of a cursor that wait as positions, with their payloads only in the journal. Guarded
 * by the subscription's lock. Its timer fires when the next retry is due or expires.
 *
 * <p>Invariant: an unsettled offset that the cursor has read is either a position or an entry of
 * {@link UnackedMessages}, never both. A position is either a <i>retry</i>, which is in the
 * schedule and blocks its key, or it is <i>parked</i> in its key's lane. A lane learns only later
 * that a parked position has ended, because the position does not know its key.
 *
 * <p>Positions become entries again only as fast as consumers take them, lowest offset first. So a
 * million retries that are due together take no more memory than while they waited.
 */
final class DeferredMessages extends Timeout {
  /** Nothing is read while this many entries are ready for any consumer. */
  private static final int MAX_READY = 128;

  /** How many entries are read ahead for one key, and for all keys. */
  private static final int MAX_AHEAD_PER_KEY = 256;

  private static final int MAX_AHEAD = 8_192;

  private final Cursor cursor;
  private final Subscription subscription;
  private final KeyLanes lanes;
  private final UnackedMemory memory;
  private final AttemptTable rows;
  private final PositionReader reader;
  private final OffsetSet positions = new OffsetSet();
  private final RetrySchedule retries = new RetrySchedule();

  /** The lane of the first message of the current batch; null if it has no key. */
  private KeyLanes.@Nullable Lane reading;

  /** Whether no poll has followed the last read. A client that waited for it needs a signal. */
  boolean justRead;

  /** The retention has been applied to the positions before this offset. */
  private long retiredTo;

  DeferredMessages(Cursor cursor, KeyLanes lanes, UnackedMemory memory) {
    this.cursor = cursor;
    this.subscription = cursor.subscription;
    this.lanes = lanes;
    this.memory = memory;
    this.rows = cursor.requireAttempts();
    this.reader = new PositionReader(cursor, this);
  }

  /** Returns all positions. The caller must not change them. */
  OffsetSet positions() {
    return positions;
  }

  /** Returns the retries. The caller must not change them. */
  RetrySchedule retries() {
    return retries;
  }

  long parked() {
    return positions.size() - retries.size();
  }

  boolean isReading() {
    return reader.isBusy();
  }

  /** Returns the history of a position; null if it is none, or has never been delivered. */
  @Nullable Attempts history(long offset) {
    return positions.contains(offset) ? rows.get(offset) : null;
  }

  /** Returns when the first position that was ever delivered became visible; 0 if there is none. */
  long oldestVisibleMillis() {
    Attempts row = rows.ceiling(positions.ceiling(0));
    while (row != null && row.offset < cursor.position() && !positions.contains(row.offset)) {
      row = rows.ceiling(positions.ceiling(row.offset));
    }
    return row == null ? 0 : row.visibleMillis();
  }

  // ---- becoming a position

  /** Parks a new message behind its key. */
  void park(String key, long offset) {
    positions.add(offset);
    lanes.park(key, offset);
    charge();
  }

  /** Replaces an entry that is pending in its lane with a position. */
  void park(UnackedMessage unacked) {
    String key = Objects.requireNonNull(unacked.lane).key;
    cursor.taken().move(unacked, EntryState.DEFERRED);
    park(key, unacked.offset);
  }

  /** Replaces an entry that begins its backoff with a position, and those behind its key too. */
  void schedule(UnackedMessage unacked) {
    long dueNanos = unacked.waitEndNanos();
    KeyLanes.Lane lane = unacked.lane;
    Attempts retry = unacked.attempts();
    cursor.taken().move(unacked, EntryState.DEFERRED);

    positions.add(retry.offset);
    // A TTL that ends in a pause of the sweeps needs its message, which may be held back.
    retries.add(
        retry,
        dueNanos,
        unacked.expiresBy(unacked.ackDeadlineNanos) && dueNanos >= pauseEndNanos());
    if (lane != null) {
      retry.key(lane.key);
      lanes.countDeferredWait(lane, 1);
      for (UnackedMessage behind : lanes.pending(lane).reversed()) {
        if (cursor.taken().mayDefer(behind)) {
          park(behind);
        }
      }
    }
    if (dueNanos == retries.nextNanos()) {
      subscription.services().timers().schedule(this, dueNanos);
    }
    charge();
  }

  /** Keeps what a position must know of the entry that it replaces. */
  void keepHistory(UnackedMessage unacked) {
    assert !cursor.isSettled(unacked.offset) : "the journal may delete offset " + unacked.offset;
    if (unacked.delivered || unacked.history != null) {
      Attempts row = unacked.attempts();
      row.deferred(unacked.attempt, unacked.released, unacked.message.visibleMillis());
      if (unacked.consumer != null) {
        row.lastConsumer(unacked.consumer.deferred(cursor, unacked.offset));
      }
      rows.keep(row);
    }
  }

  // ---- ceasing to be one

  /** Removes a position, which unblocks its key. The caller settles it, or creates an entry. */
  void remove(long offset) {
    positions.remove(offset);
    Attempts row = rows.get(offset);
    if (row != null && row.isScheduled()) {
      retries.remove(row);
      KeyLanes.Lane lane = lanes.find(row.key());
      row.key(null);
      if (lane != null) {
        lanes.countDeferredWait(lane, -1);
        lanes.waitOver(lane, offset);
      }
    }
    charge();
  }

  /** Settles the positions of a range; returns how many there were. The end is exclusive. */
  long end(long from, long to, Outcome outcome) {
    long before = positions.size();
    for (long at = positions.ceiling(from); at < to; at = positions.ceiling(at)) {
      long end = positions.endOfRun(at, to);
      LongStream.range(at, end).forEach(this::remove);
      cursor.end(at, end, outcome);
    }
    if (positions.size() < before) {
      subscription.checkReady(cursor);
    }
    return before - positions.size();
  }

  /**
   * Acknowledges the positions of an inclusive range that a consumer held last, and optionally
   * those whose deadline has passed; returns how many.
   */
  int acceptLate(@Nullable ConsumerState consumer, long from, long to, boolean anyOverdue) {
    int done = 0;
    long last = Math.min(to, cursor.position());
    for (Attempts row = rows.ceiling(from);
        row != null && row.offset <= last;
        row = rows.ceiling(row.offset + 1)) {
      boolean entitled =
          (anyOverdue && row.overdue()) || (consumer != null && consumer.heldLast(row));
      if (entitled && positions.contains(row.offset)) {
        if (row.overdue()) {
          subscription.failureLog().lateAcknowledgement(true);
        }
        cursor.counters().countAcknowledged(1);
        end(row.offset, row.offset + 1, Outcome.ACKNOWLEDGED);
        done++;
      }
    }
    return done;
  }

  /** Drops the positions before an offset that were never delivered, like unread messages. */
  void retire(long floor) {
    for (long at = positions.ceiling(retiredTo); at < floor; at = positions.ceiling(at + 1)) {
      if (rows.get(at) == null) {
        remove(at);
        cursor.passOver(at, Outcome.RETENTION);
      }
    }
    retiredTo = Math.min(floor, cursor.position());
  }

  /** Forgets all positions; this object is not used again. */
  void close() {
    reader.close();
    subscription.dispatcher.rereads(cursor, false);
    retries.clear();
    subscription.services().timers().cancel(this);
    memory.chargePositions(0, 0);
  }

  private void charge() {
    memory.chargePositions(positions.memoryBytes() + lanes.deferredBytes(), retries.size());
  }

  // ---- reading

  @Override
  protected void fire() {
    subscription.lock.run(() -> {
      if (cursor.taken().deferred() == this) {
        advance(subscription.services().nanos());
      }
    });
  }

  /** Ends the backoff of one position; returns false if it has none. */
  boolean retryNow(long offset) {
    Attempts row = history(offset);
    if (row == null || !row.isScheduled() || retries.isDue(row)) {
      return false;
    }
    retries.remove(row);
    retries.add(row, subscription.services().nanos(), false);
    rows.store(row, 0);
    advance(row.dueNanos());
    return true;
  }

  /**
   * Lets the positions that would expire wait for their retry, and ends the wait of those that are
   * held back. Their TTL is checked when they are read.
   */
  void forgetDeadlines() {
    for (Attempts row = retries.expired(Long.MAX_VALUE);
        row != null;
        row = retries.expired(Long.MAX_VALUE)) {
      long waitNanos = row.waitMillis(subscription.services().clock()) * 1_000_000;
      long dueNanos = subscription.services().nanos() + waitNanos;
      boolean heldBack = row.dueNanos() == pauseEndNanos();
      retries.remove(row);
      retries.add(row, heldBack ? dueNanos : Math.max(row.dueNanos(), dueNanos), false);
      if (heldBack) {
        subscription.services().timers().schedule(this, retries.nextNanos());
      }
    }
  }

  private long pauseEndNanos() {
    return subscription.services().clock().pauseEndNanos();
  }

  /** Drops the retries that have expired, and ends the backoffs that last until this time. */
  void advance(long nanos) {
    long now = subscription.services().nanos();
    for (Attempts row = retries.expired(now); row != null; row = retries.expired(now)) {
      cursor.counters().countPassedOver(Outcome.EXPIRED);
      end(row.offset, row.offset + 1, Outcome.EXPIRED);
    }
    retries.advance(nanos);
    if (retries.nextNanos() != Long.MAX_VALUE) {
      subscription.services().timers().schedule(this, retries.nextNanos());
    }
    read();
  }

  /** Returns whether a position waits for nothing but its payload. */
  boolean hasDue() {
    return retries.firstDue() != Long.MAX_VALUE || lanes.nextUnread(0) != null;
  }

  /** Starts reading if a position is due, and consumers could use it. */
  void read() {
    if (!reader.isBusy() && hasDue() && hasRoom()) {
      subscription.dispatcher.rereads(cursor, true);
      reader.start();
    }
  }

  private boolean hasRoom() {
    int ready = cursor.pending().ready();
    return ready == 0 ? memory.mayReadBack() : ready < limit(MAX_READY) && memory.mayReadAhead();
  }

  private int limit(int usual) {
    return subscription.services().environment().limit(usual);
  }

  private boolean isParked(long offset) {
    Attempts row = rows.get(offset);
    return positions.contains(offset) && (row == null || !row.isScheduled());
  }

  /** Returns the offset to read now, or {@link PositionReader#NONE}. */
  long first() {
    KeyLanes.Lane lane = lanes.nextUnread(0);
    while (lane != null && !isParked(lane.firstParked())) {
      lanes.trim(lane, this::isParked);
      lane = lanes.nextUnread(0);
    }
    if (lane != null && lane.firstParked() < retries.firstDue()) {
      reading = lane;
      return lane.firstParked();
    }
    Attempts retry = rows.get(retries.firstDue());
    reading = retry == null ? null : lanes.find(retry.key());
    return retries.firstDue();
  }

  /** Like {@link #first}, for the first wanted offset of a range. The end is exclusive. */
  long next(long from, long to) {
    KeyLanes.Lane other = lanes.nextUnread(from);
    long next = Math.min(to, other == null ? to : other.firstParked());
    next = Math.min(next, reading == null ? to : reading.nextParked(from));
    for (Attempts row = rows.ceiling(from);
        row != null && row.offset < next;
        row = rows.ceiling(row.offset + 1)) {
      if (retries.isDue(row)) {
        return row.offset;
      }
    }
    return next < to ? next : PositionReader.NONE;
  }

  /**
   * Takes a message that was read, if it is wanted.
   *
   * @param first whether the read was for this message, so that it must not be left for later
   */
  void offer(long offset, Message message, long deadlineNanos, boolean first) {
    if (!positions.contains(offset) || !(first || memory.mayReadAhead())) {
      return;
    }
    Attempts row = rows.get(offset);
    KeyLanes.Lane lane = cursor.taken().lane(offset, message);
    boolean wanted =
        (row != null && row.isScheduled())
            ? retries.isDue(row)
            : isNext(Objects.requireNonNull(lane), offset);
    if (wanted) {
      remove(offset);
      if (lane != null) {
        lanes.trim(lane, this::isParked);
      }
      cursor
          .taken()
          .move(cursor.taken().enter(offset, message, deadlineNanos, row), EntryState.PENDING);
    }
  }

  /** Returns whether a lane needs a parked position now, or soon. */
  private boolean isNext(KeyLanes.Lane lane, long offset) {
    return offset == lane.firstParked()
        && (lanes.nextUnread(offset) == lane
            || (!lane.isBlocked()
                && lane.pendingCount() < limit(MAX_AHEAD_PER_KEY)
                && lanes.pending() < limit(MAX_AHEAD)));
  }

  /** Notes that the journal no longer has a message. */
  void missing(long offset) {
    if (positions.contains(offset)) {
      remove(offset);
      cursor.partition().lost(offset, offset + 1);
      cursor.passOverGap(offset, offset + 1);
    }
  }

  /** Notes that the reader has finished a batch, or has found nothing to read. */
  void finished() {
    reading = null;
    justRead = true;
    subscription.dispatcher.rereads(cursor, false);
    charge();
    subscription.checkReady(cursor);
  }
}
