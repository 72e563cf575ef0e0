package io.blipmq.core.delivery.outcome;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.OutcomeUpdate;
import io.blipmq.core.port.SparseNumbers;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The outcomes of one cursor's settled offsets, and the changes that the journal has not received.
 * Guarded by the subscription's lock. The entry of an unsettled offset means nothing: settling
 * replaces it.
 *
 * <p>All cursors share an eighth of the memory limit, and none may hold more than is left of that.
 * A cursor beyond its share raises its floor, below which outcomes are {@link Outcome#FORGOTTEN}.
 */
public final class Outcomes {
  /** Every cursor may keep this much. */
  private static final int MIN_BYTES = 1_000;

  /** Up to this size, outcomes outlast their messages. */
  private static final int SPARE_BYTES = 64 << 10;

  /** Outcomes are packed if a record needs at most this many bytes for them. */
  private static final int MAX_PACKED_BYTES = 48;

  private final MemoryBudget budget;
  private final boolean lasting;
  private @Nullable OutcomeMap map;
  private long chargedBytes;

  // The latest range overrides the map, so that extending it costs one store.
  private long latestFrom;
  private long latestTo;
  private Outcome latest = Outcome.ACKNOWLEDGED;

  /** From this offset on, there are only acknowledgements. */
  private long end;

  private long revision;

  /** The revision that the journal has received; 0 if the next update must hold everything. */
  private long base;

  private OutcomeUpdate.@Nullable Builder changes;

  /** The last update, in case the journal refuses it; null if it held everything. */
  private @Nullable OutcomeUpdate sent;

  /**
   * Creates an empty instance.
   *
   * @param lasting false to keep only the latest outcomes
   */
  Outcomes(MemoryBudget budget, boolean lasting) {
    this.budget = budget;
    this.lasting = lasting;
  }

  /** Returns the outcome of a settled offset. */
  public Outcome get(long offset) {
    if (offset >= latestFrom && offset < latestTo) {
      return latest;
    }
    return map == null ? Outcome.ACKNOWLEDGED : map.get(offset);
  }

  /** Sets the outcome of a range. The end is exclusive. */
  public void set(long from, long to, Outcome outcome) {
    if (outcome != Outcome.ACKNOWLEDGED || (from < end && !isAcknowledged(from, to))) {
      change(from, to, outcome);
    }
  }

  private boolean isAcknowledged(long from, long to) {
    return (latest == Outcome.ACKNOWLEDGED || to <= latestFrom || from >= latestTo)
        && (map == null || map.isAcknowledged(from, to));
  }

  private void change(long from, long to, Outcome outcome) {
    if (from >= to) {
      return;
    }
    if (from != latestTo || outcome != latest) {
      storeLatest();
      latestFrom = from;
      latest = outcome;
    }
    latestTo = to;
    end = Math.max(end, to);
    if (base != 0) {
      changes = changes == null ? new OutcomeUpdate.Builder() : changes;
      changes.range(from, to, outcome);
      if (changes.bytes() > MIN_BYTES + chargedBytes) {
        repeatAll();
      }
    }
  }

  private void storeLatest() {
    if (latestFrom < latestTo) {
      map = map == null ? new OutcomeMap() : map;
      map.set(latestFrom, latestTo, latest);
      trim(0);
    }
  }

  /** Removes the outcomes from an offset on, after a seek back. */
  public void clearFrom(long offset) {
    set(offset, end, Outcome.ACKNOWLEDGED);
  }

  /**
   * Returns the end of the last range with a chosen outcome other than an acknowledgement, or 0.
   */
  public long endOf(Predicate<Outcome> chosen) {
    if (map == null) {
      return latest != Outcome.ACKNOWLEDGED && chosen.test(latest) ? latestTo : 0;
    }
    storeLatest();
    long[] last = {0};
    map.forEach((from, to, outcome) -> last[0] = chosen.test(outcome) ? to : last[0]);
    return last[0];
  }

  /** Returns whether {@link #trim} may free memory. */
  public boolean isLarge() {
    return chargedBytes > MIN_BYTES;
  }

  /** Forgets outcomes beyond the cursor's share, and old ones before the first stored message. */
  public void trim(long firstStored) {
    boolean forgot = true;
    while (map != null && forgot) {
      long left = budget.takeForOutcomes(map.bytes() - chargedBytes);
      chargedBytes = map.bytes();
      forgot =
          (isLarge() && (!lasting || chargedBytes > left))
              ? map.forgetOldest(Long.MAX_VALUE)
              : chargedBytes > SPARE_BYTES && map.forgetOldest(firstStored);
    }
  }

  /** Releases the memory. A last checkpoint may still read the outcomes. */
  public void release() {
    var ignored = budget.takeForOutcomes(-chargedBytes);
    chargedBytes = 0;
  }

  /** Writes the outcomes and releases their memory; does neither if they are many. */
  boolean pack(SparseNumbers packed) {
    if (isLarge()) {
      return false;
    }
    OutcomeUpdate all = all();
    if (all.bytes() > MAX_PACKED_BYTES) {
      return false;
    }
    packed.add(revision);
    all.forEach((from, to, outcome) -> {
      packed.add(to - from);
      packed.add(from);
      packed.add(outcome.code());
    });
    release();
    return true;
  }

  /** Restores what {@link #pack} wrote, which must be the last of the numbers. */
  void unpack(SparseNumbers.Reader packed) {
    revision = packed.next();
    for (long length = packed.next(); length > 0; length = packed.next()) {
      long from = packed.next();
      set(from, from + length, Outcome.of((int) packed.next()));
    }
    keepRevising();
  }

  /** Outcomes that a seek has removed must still advance the revision. */
  void keepRevising() {
    end = revision == 0 ? end : Math.max(end, 1);
  }

  /** Returns the update for the next settlement record. One record is under way at a time. */
  OutcomeUpdate next() {
    OutcomeUpdate update;
    if (base == 0) {
      revision += end == 0 ? 0 : 1;
      update = all();
    } else {
      update =
          changes == null ? OutcomeUpdate.unchanged(revision) : changes.build(base, ++revision);
    }
    sent = base == 0 ? null : update;
    changes = null;
    base = revision;
    return update;
  }

  /** Includes the last update in the next one, because the journal has refused it. */
  void refused() {
    if (sent == null) {
      repeatAll();
      return;
    }
    var both = new OutcomeUpdate.Builder();
    sent.forEach(both);
    if (changes != null) {
      changes.build(base, revision).forEach(both);
    }
    base = sent.base();
    changes = both;
  }

  private void repeatAll() {
    base = 0;
    changes = null;
    sent = null;
  }

  /** Returns an update that holds everything, for a checkpoint. */
  OutcomeUpdate all() {
    var all = new OutcomeUpdate.Builder();
    if (map != null) {
      map.forEach(all);
    }
    all.range(latestFrom, latestTo, latest);
    return all.build(0, revision);
  }

  /**
   * Applies a record from the journal.
   *
   * @param from the first offset that a lost record can have settled
   * @param to the offset after the last such one
   */
  void recover(LogRecord.Settle record, long from, long to) {
    OutcomeUpdate update = record.outcomes();
    if (update == null) {
      set(0, record.floor(), Outcome.UNRECORDED);
      for (int i = 0; i < record.ranges().size(); i += 2) {
        set(record.ranges().get(i), record.ranges().get(i + 1), Outcome.UNRECORDED);
      }
      return;
    }
    if (update.base() == 0) {
      release();
      map = null;
      latestFrom = 0;
      latestTo = 0;
      end = 0;
    } else if (update.base() > revision) {
      set(revision == 0 ? 0 : from, to, Outcome.FORGOTTEN);
    }
    update.forEach(this::set);
    revision = update.revision();
  }
}
