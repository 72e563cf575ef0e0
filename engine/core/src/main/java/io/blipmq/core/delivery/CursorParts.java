package io.blipmq.core.delivery;

import io.blipmq.core.delivery.outcome.Outcomes;
import io.blipmq.core.delivery.outcome.SettlementLedger;
import io.blipmq.core.port.SparseNumbers;
import io.blipmq.core.topic.Chunk;
import org.jspecify.annotations.Nullable;

/**
 * The objects that a cursor has only while it is awake. Guarded by the subscription's lock.
 *
 * <p>A cursor that holds no message can sleep, even if it has unread ones. Its parts are then
 * packed into a few bytes, and the next call that needs one creates them all again. So whatever a
 * part must remember goes through {@link #pack} and the second constructor, and no reference to a
 * part may outlast the subscription's lock.
 */
final class CursorParts {
  /** The memory of the parts without any message, in bytes. */
  static final int BYTES = 1_100;

  final CursorCounters counters;
  final Backlog backlog;
  final CursorRecovery recovery;
  final SettlementLedger ledger;
  final UnackedMessages taken;
  final PendingMessages pending;
  final Redeliveries redeliveries;
  final OutOfTurnMessages outOfTurn;
  final Dispositions dispositions;

  /**
   * Unread offsets below this one may already be settled: before a restart, before a seek back, or
   * ahead of the cursor's position.
   */
  long recoveredEnd;

  /** Whether the cursor has been polled since the partition last maintained it. */
  boolean polled;

  /** The cursor's place in {@link AwakeCursors}. */
  int index;

  /**
   * The objects that a sleeping cursor keeps because they cannot be packed. Most cursors have none.
   *
   * @param reader its reader of the log
   * @param page the chunk that it stands in while it reads from the log
   * @param outcomes its outcomes, if they are many
   */
  record Kept(@Nullable BacklogReader reader, Chunk page, @Nullable Outcomes outcomes) {
    private static final int OBJECT_BYTES = 120;

    /** Returns the memory that its objects do not charge themselves. */
    int bytes() {
      return (reader == null ? 0 : OBJECT_BYTES) + (outcomes == null ? 0 : OBJECT_BYTES);
    }
  }

  /** Creates the parts of a new cursor. */
  CursorParts(Cursor cursor, long start) {
    this(cursor, ledger(cursor, start));
  }

  /** Creates the parts of a sleeping cursor again. */
  CursorParts(Cursor cursor, SparseNumbers.Reader packed, @Nullable Kept kept) {
    this(cursor, ledger(cursor, 0));
    recoveredEnd = packed.next();
    counters.unpack(packed);
    recovery.unpack(packed);
    backlog.unpack(packed, kept);
    ledger.unpack(packed, kept == null ? null : kept.outcomes);
  }

  private CursorParts(Cursor cursor, SettlementLedger ledger) {
    Subscription subscription = cursor.subscription;
    this.ledger = ledger;
    this.counters = new CursorCounters(subscription, subscription.stalls, cursor.partition());
    this.backlog = new Backlog(cursor);
    this.recovery = new CursorRecovery(cursor);
    this.taken = new UnackedMessages(cursor, subscription);
    this.pending = new PendingMessages(cursor, taken);
    this.redeliveries = new Redeliveries(cursor, taken);
    this.outOfTurn = new OutOfTurnMessages(cursor, taken);
    this.dispositions = new Dispositions(cursor, taken);
  }

  private static SettlementLedger ledger(Cursor cursor, long start) {
    Subscription subscription = cursor.subscription;
    return new SettlementLedger(subscription.id(), subscription.named(), cursor.partition(), start);
  }

  boolean canPack() {
    return taken.isIdle() && ledger.canPack();
  }

  /** Writes what the parts must remember, and returns the rest. They must not be used again. */
  @Nullable Kept pack(SparseNumbers packed) {
    taken.closeDeferred();
    packed.add(recoveredEnd);
    counters.pack(packed);
    recovery.pack(packed);
    BacklogReader reader = backlog.pack(packed);
    Outcomes outcomes = ledger.pack(packed);
    return reader == null && outcomes == null
        ? null
        : new Kept(reader, backlog.walker.chunk, outcomes);
  }
}
