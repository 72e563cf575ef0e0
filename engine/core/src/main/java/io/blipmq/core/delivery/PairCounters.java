package io.blipmq.core.delivery;

import io.blipmq.core.delivery.outcome.Outcomes;
import io.blipmq.core.delivery.tail.PackedColumn;
import io.blipmq.core.delivery.tail.TailPartition;
import io.blipmq.core.port.Outcome;
import java.util.function.LongConsumer;

/**
 * A member's counters for the partitions in which it has no cursor. They are stored as differences,
 * so that a usual delivery changes only one column. Guarded by the subscription's lock.
 */
final class PairCounters {
  /** The deliveries that were not acknowledged and are not in the window. */
  private final PackedColumn otherDeliveries;

  private final PackedColumn acknowledged;

  /** The offsets that the pair has passed, less its deliveries. */
  private final PackedColumn undelivered;

  private final PackedColumn redelivered;
  private final PackedColumn expired;
  private final PackedColumn dropped;
  private final PackedColumn deadLettered;

  /** The outcomes before this offset ended with a cursor, and not all were acknowledgements. */
  private final PackedColumn forgottenBelow;

  PairCounters(LongConsumer grown) {
    otherDeliveries = new PackedColumn(grown);
    acknowledged = new PackedColumn(grown);
    undelivered = new PackedColumn(grown);
    redelivered = new PackedColumn(grown);
    expired = new PackedColumn(grown);
    dropped = new PackedColumn(grown);
    deadLettered = new PackedColumn(grown);
    forgottenBelow = new PackedColumn(grown);
  }

  /** Counts a delivery at QoS 0. */
  void countDelivered(TailPartition source) {
    otherDeliveries.add(source.slot(), 1);
  }

  void countAcknowledged(TailPartition source, int messages) {
    acknowledged.add(source.slot(), messages);
  }

  void countFiltered(TailPartition source) {
    undelivered.add(source.slot(), 1);
  }

  /** Writes a pair's counters, given the number of its deliveries in the window. */
  void copyTo(CursorCounters to, TailPartition source, int inFlight) {
    int slot = source.slot();
    to.acknowledged = acknowledged.get(slot);
    to.delivered = otherDeliveries.get(slot) + to.acknowledged + inFlight;
    to.redelivered = redelivered.get(slot);
    to.expired = expired.get(slot);
    to.dropped = dropped.get(slot);
    to.deadLettered = deadLettered.get(slot);
  }

  /** Hands the counters of a pair at a position to its new cursor. */
  void moveTo(Cursor cursor, TailPartition source, long position, int inFlight) {
    int slot = source.slot();
    copyTo(cursor.counters(), source, inFlight);
    long start = Math.max(0, position - cursor.counters().delivered - undelivered.get(slot));
    Outcomes outcomes = cursor.ledger().outcomes();
    outcomes.clearFrom(start);
    outcomes.set(start, forgottenBelow.get(slot), Outcome.FORGOTTEN);
    clear(source);
  }

  /** Sets a pair's counters to zero, so that another partition can have its slot. */
  void clear(TailPartition source) {
    int slot = source.slot();
    otherDeliveries.set(slot, 0);
    acknowledged.set(slot, 0);
    undelivered.set(slot, 0);
    redelivered.set(slot, 0);
    expired.set(slot, 0);
    dropped.set(slot, 0);
    deadLettered.set(slot, 0);
    forgottenBelow.set(slot, 0);
  }

  /** Takes over the counters of a cursor that ends. */
  void takeFrom(Cursor cursor, TailPartition source) {
    int slot = source.slot();
    CursorCounters from = cursor.counters();
    long start = cursor.ledger().outcomes().endOf(outcome -> outcome == Outcome.BEFORE_START);
    otherDeliveries.set(slot, from.delivered - from.acknowledged);
    acknowledged.set(slot, from.acknowledged);
    undelivered.set(slot, cursor.position() - start - from.delivered);
    redelivered.set(slot, from.redelivered);
    expired.set(slot, from.expired);
    dropped.set(slot, from.dropped);
    deadLettered.set(slot, from.deadLettered);
    forgottenBelow.set(slot, lossEnd(cursor, true));
  }

  /** Returns the end of the outcomes that only a cursor can report; 0 if it has none. */
  static long lossEnd(Cursor cursor, boolean withForgotten) {
    return cursor
        .ledger()
        .outcomes()
        .endOf(outcome ->
            outcome != Outcome.BEFORE_START
                && outcome != Outcome.FILTERED
                && (withForgotten || outcome != Outcome.FORGOTTEN));
  }
}
