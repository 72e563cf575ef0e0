package io.blipmq.core.topic;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Numbers publications across partitions in the order in which they are stored. Only partitions
 * with a reader that needs that order draw numbers; other messages have the number 0, which sorts
 * first. Any thread.
 *
 * <p>The journal stores the numbers, so they must keep increasing across restarts. Counting starts
 * from the wall clock, with room for a million numbers a millisecond, and skips every number that
 * is read from the journal.
 */
public final class ArrivalClock {
  /** The arrival number of a message that has not been published yet. */
  public static final long NONE = Long.MAX_VALUE;

  private static final int BITS_PER_MILLISECOND = 20;

  private final AtomicLong last;

  /** Starts counting at a time, in milliseconds since 1970. */
  public ArrivalClock(long nowMillis) {
    this.last = new AtomicLong(Math.max(0, nowMillis << BITS_PER_MILLISECOND));
  }

  /** Returns the highest number given out so far. */
  public long last() {
    return last.get();
  }

  long next() {
    return last.incrementAndGet();
  }

  /** Notes a number that was read from the journal. */
  void seen(long arrival) {
    if (arrival > last.get()) {
      last.accumulateAndGet(arrival, Math::max);
    }
  }
}
