package io.blipmq.core.delivery;

import io.blipmq.core.delivery.attempt.Holder;
import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.SparseNumbers;
import io.blipmq.core.topic.RowPosition;

/**
 * Places a cursor while the journal is replayed, and knows what predates the broker's start:
 * messages, and leases that are not restored yet. Guarded by the subscription's lock.
 */
final class CursorRecovery {
  private final Cursor cursor;

  /** The end of the partition when the broker started; 0 if the cursor is newer, or has moved. */
  private long endAtStart;

  /** Offsets below this one may have been delivered before a restart or a seek. */
  long recordedFrom;

  /** Whether the position matches the settlements that were recovered from the journal. */
  private boolean placed = true;

  CursorRecovery(Cursor cursor) {
    this.cursor = cursor;
  }

  void pack(SparseNumbers packed) {
    packed.add(endAtStart);
    packed.add(recordedFrom);
    packed.add(placed ? 0 : 1);
  }

  void unpack(SparseNumbers.Reader packed) {
    endAtStart = packed.next();
    recordedFrom = packed.next();
    placed = packed.next() == 0;
  }

  RowPosition.Restart atRest() {
    if (cursor.subscription.journal().isRecovering()) {
      return placed ? RowPosition.Restart.UNRECORDED : RowPosition.Restart.RECORDED;
    }
    return new RowPosition.Restart(endAtStart, recordedFrom);
  }

  /** Continues after a rest, during which the replay may have ended. */
  void wake(RowPosition.Restart restart) {
    if (cursor.subscription.journal().isRecovering()) {
      placed = !restart.equals(RowPosition.Restart.RECORDED);
    } else {
      endAtStart = restart.end() < 0 ? cursor.partition().visible() : restart.end();
      recordedFrom = restart.end() < 0 ? endAtStart : restart.deliveredBelow();
    }
  }

  /** Whether an offset had its message when the broker started, rather than one that was lost. */
  boolean predatesStart(long offset) {
    return offset < endAtStart;
  }

  /** Applies a settlement record from the journal. {@link #recovered} follows the last one. */
  void recover(LogRecord.Settle record) {
    if (cursor.attempts != null) {
      cursor.attempts.recover(record);
    }

    cursor.start = placed ? record.floor() : Math.min(cursor.start, record.floor());
    long end = cursor.ledger().recover(record, cursor.partition().visible());
    cursor.parts().recoveredEnd = end;

    cursor.settledTo = cursor.settled().floor();
    cursor.partition().skipTo(end);
    cursor.backlog().notBeforeMillis = record.notBeforeMillis();
    NameFilter.recover(cursor, record.filterStarts());
    placed = false;
  }

  /** Notes that the cursor has begun with its topic, as a first record would. */
  void begunWithTopic() {
    placed = false;
  }

  /** Moves to the position recovered so far, so that settled messages can leave memory. */
  void follow() {
    if (!placed
        && (cursor.backlog().position() != cursor.settled().floor() || cursor.chunk == null)) {
      cursor.backlog().continueAt(cursor.partition().resume(cursor.settled().floor()));
    }
  }

  /**
   * Ends recovery. Looks up the position again even if it seems right: a checkpoint may have
   * advanced the partition, and the offsets in between are then in the log, not a gap.
   */
  void recovered() {
    if (!placed) {
      placed = true;
      cursor.backlog().continueAt(cursor.partition().resume(cursor.settled().floor()));
    }
    endAtStart = cursor.partition().visible();
    // A broker whose journal refuses writes still delivers, and leaves no trace of that.
    recordedFrom = endAtStart;
  }

  /** Notes that the cursor has moved, so that earlier deliveries no longer count. */
  void moved() {
    recordedFrom = cursor.partition().visible();
    // An earlier broker may have reached the same generation with a seek that the journal lost.
    endAtStart = 0;
  }

  /** Returns the first unread offset that {@link #awaitsHolder}, or {@code Long.MAX_VALUE}. */
  long nextAwaitingHolder() {
    Long offset =
        cursor.attempts == null ? null : cursor.attempts.holders().ceilingKey(cursor.position());
    return offset == null ? Long.MAX_VALUE : offset;
  }

  /** Whether an offset has a lease from before the restart that is not restored yet. */
  boolean awaitsHolder(long offset) {
    return awaitsHolder(cursor, offset);
  }

  /** Like {@link #awaitsHolder(long)}, without waking the cursor. */
  static boolean awaitsHolder(Cursor cursor, long offset) {
    return cursor.attempts != null
        && !cursor.attempts.holders().isEmpty()
        && cursor.attempts.holders().containsKey(offset);
  }

  /** Like {@link #awaitsHolder}, but false once that lease has expired. */
  boolean isLeasedUnread(long offset) {
    Holder holder = cursor.attempts == null ? null : cursor.attempts.holders().get(offset);
    return holder != null && cursor.subscription.keptLeases.left(holder).isPositive();
  }
}
