package io.blipmq.core.delivery.outcome;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.OutcomeUpdate;
import io.blipmq.core.port.SparseNumbers;
import io.blipmq.core.topic.Partition;
import io.blipmq.core.topic.RowPosition;
import io.blipmq.core.topic.memory.MemoryBudget;
import org.jspecify.annotations.Nullable;

/**
 * The settled offsets of one cursor, with their outcomes, their memory and their records for the
 * journal. Guarded by the subscription's lock.
 */
public final class SettlementLedger {
  private static final long RANGE_BYTES = 96;
  private static final int RANGES_COUNTED_TOGETHER = 32;
  private static final int MAX_PACKED_RANGES = 16;

  private Outcomes outcomes;
  private final MemoryBudget budget;
  private final int subscription;
  private final int topic;
  private final int partition;
  private SettledOffsets offsets;
  private int countedRanges;

  /** Creates the ledger of a cursor that starts at an offset, and so skips all before it. */
  public SettlementLedger(int subscription, boolean named, Partition partition, long start) {
    this.budget = partition.services().budget();
    this.subscription = subscription;
    this.topic = partition.topic().id();
    this.partition = partition.index();
    this.offsets = new SettledOffsets(start);
    this.outcomes = new Outcomes(budget, named);
    outcomes.set(0, start, Outcome.BEFORE_START);
  }

  /** Returns whether the ranges are few enough for {@link #pack}. */
  public boolean canPack() {
    return offsets.rangeCount() <= MAX_PACKED_RANGES;
  }

  /**
   * Writes the ledger for a cursor that falls asleep. The first record after {@link #unpack} is a
   * whole one, so what the journal has received need not be remembered.
   *
   * @return the outcomes, if they are too many to be written
   */
  public @Nullable Outcomes pack(SparseNumbers packed) {
    packed.add(offsets.floor());
    packed.add(offsets.rangeCount());
    offsets.ranges().forEach(packed::add);
    return outcomes.pack(packed) ? null : outcomes;
  }

  /** Restores what {@link #pack} wrote and returned. This ledger must be empty. */
  public void unpack(SparseNumbers.Reader packed, @Nullable Outcomes kept) {
    offsets.add(0, packed.next());
    for (long left = packed.next(); left > 0; left--) {
      offsets.add(packed.next(), packed.next());
    }
    if (kept == null) {
      outcomes.unpack(packed);
    } else {
      outcomes = kept;
    }
  }

  /** Returns all outcomes if they fit into a row; else null. */
  public @Nullable OutcomeUpdate fewOutcomes() {
    OutcomeUpdate all = outcomes.isLarge() ? null : outcomes.all();
    return all != null && RowPosition.fits(all) ? all : null;
  }

  /** Takes the outcomes of a row, in a ledger that has just been created at its position. */
  public void restore(LogRecord.Settle whole) {
    outcomes.recover(whole, 0, 0);
    outcomes.keepRevising();
  }

  public Outcomes outcomes() {
    return outcomes;
  }

  public SettledOffsets offsets() {
    return offsets;
  }

  /** Settles a range of offsets. The end is exclusive. */
  public void add(long from, long to) {
    offsets.add(from, to);
    countRanges(offsets.rangeCount());
  }

  /** Sets the outcome of those offsets of a range that are not settled yet. */
  public void noteUnsettled(long from, long to, Outcome outcome) {
    long first = offsets.firstUnsettled(from);
    while (first < to) {
      long end = first + 1 == to ? to : Math.min(to, offsets.nextSettled(first));
      outcomes.set(first, end, outcome);
      first = end == to ? to : offsets.firstUnsettled(end);
    }
  }

  /** Starts again after a seek, with exactly the offsets before this one settled. */
  public void restart(long floor) {
    offsets = new SettledOffsets(floor);
  }

  /** Releases the memory of the ranges, before a seek or when the cursor ends. */
  public void releaseRanges() {
    countRanges(0);
  }

  /**
   * Applies a record from the journal; returns the end of the settled offsets.
   *
   * @param visible the end of the partition
   */
  public long recover(LogRecord.Settle record, long visible) {
    long floor = Math.min(offsets.floor(), record.floor());
    long end = offsets.recover(record);
    outcomes.recover(record, floor, Math.max(end, visible));
    countRanges(offsets.rangeCount());
    return end;
  }

  /** Returns a record of all settled offsets before {@code end}, for a checkpoint. */
  public LogRecord.Settle wholeRecord(long end) {
    return offsets.whole(subscription, topic, partition, end).with(outcomes.all());
  }

  /** Returns the next settlement record for the journal, with the offsets before {@code end}. */
  public LogRecord.Settle nextRecord(long end) {
    return offsets.next(subscription, topic, partition, end).with(outcomes.next());
  }

  /** Repeats the contents of the last record in the next one. */
  public void recordRefused() {
    offsets.wholeIsDue();
    outcomes.refused();
  }

  /**
   * Charges the settled ranges to the memory for state, since a restart needs them too. Rounds the
   * count down, to save work.
   */
  private void countRanges(int ranges) {
    int rounded = ranges - ranges % RANGES_COUNTED_TOGETHER;
    if (rounded != countedRanges) {
      budget.state().take((rounded - countedRanges) * RANGE_BYTES);
      countedRanges = rounded;
    }
  }
}
