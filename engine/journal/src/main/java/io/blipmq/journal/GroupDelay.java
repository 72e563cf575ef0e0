package io.blipmq.journal;

import java.util.function.IntSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Delays a group on a slow disk until the clients that the last sync confirmed have sent again.
 * Writer only.
 *
 * <p>Without the delay, the first client to return begins a sync, and the others arrive during it.
 * The clients then form two groups that take turns, and each message waits for two syncs. On a fast
 * disk that is no loss, because one group is served while the other syncs.
 *
 * <p>The delay ends a quarter of a sync after the last one, so an idle journal never waits. If the
 * clients do not return in that time, the next groups are not delayed.
 */
final class GroupDelay {
  static final long SLOW_SYNC_NANOS = 1_000_000;

  /** The number of groups that are not delayed after a delay in vain. */
  static final int SKIPPED_GROUPS = 16;

  private static final long MAX_DELAY_NANOS = 4_000_000;
  private static final long POLL_NANOS = 50_000;

  private final IntSupplier waiting;
  private final LongSupplier nanos;
  private final LongConsumer pause;

  /** The records that the next group has once all confirmed clients return; 0 for no delay. */
  private int expected;

  private int confirmed;
  private long untilNanos;
  private int skipped;

  /**
   * Creates a delay.
   *
   * @param waiting returns the number of awaited records in the queue
   * @param pause parks the thread for some nanoseconds
   */
  GroupDelay(IntSupplier waiting, LongSupplier nanos, LongConsumer pause) {
    this.waiting = waiting;
    this.nanos = nanos;
    this.pause = pause;
  }

  /** Notes a sync of this many awaited records, before they are confirmed. */
  void synced(long syncNanos, int records) {
    expected = 0;
    if (skipped > 0) {
      skipped--;
    } else if (syncNanos >= SLOW_SYNC_NANOS) {
      confirmed = records;
      expected = records + waiting.getAsInt();
      untilNanos = nanos.getAsLong() + Math.min(MAX_DELAY_NANOS, syncNanos / 4);
    }
  }

  /** Returns once the next group should be written. */
  void await() {
    if (expected == 0 || waiting.getAsInt() == 0 || nanos.getAsLong() - untilNanos >= 0) {
      return;
    }
    while (waiting.getAsInt() < expected && nanos.getAsLong() - untilNanos < 0) {
      pause.accept(POLL_NANOS);
    }
    if (2 * (expected - waiting.getAsInt()) > confirmed) {
      skipped = SKIPPED_GROUPS;
    }
    expected = 0;
  }
}
