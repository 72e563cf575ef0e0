package io.blipmq.core.topic.arrival;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Numbers all publications in the order in which they are stored. Messages that an older release
 * stored may have the number 0, which sorts first. Any thread.
 *
 * <p>The numbers keep rising across restarts and failovers. A run begins far above every number in
 * the journal, which leaves room for the messages that the last run numbered but did not log. It
 * also begins above the wall clock, with room for a million numbers a millisecond, for a broker
 * without a journal or with a restored one.
 */
public final class ArrivalClock {
  /** The arrival number of a message that has not been published yet. */
  public static final long NONE = Long.MAX_VALUE;

  /** The {@link #moment} of everything that happened before this run. */
  static final long EARLIER_RUN = 0;

  private static final int BITS_PER_MILLISECOND = 20;

  /** A wall clock beyond the year 2109 must not use up the numbers. */
  private static final long MAX_MILLIS = 1L << 42;

  private static final long UNLOGGED_NUMBERS = 1L << 40;

  private final AtomicLong last = new AtomicLong();
  private final AtomicLong lastUnnumbered = new AtomicLong();
  private final Object indexLock = new Object();
  private final UnmarkedNumbers unmarkedLight = new UnmarkedNumbers();
  private volatile boolean readUnnumbered;
  private volatile long start = EARLIER_RUN;

  /** Begins a run at a time, in milliseconds since 1970. */
  public ArrivalClock(long nowMillis) {
    begin(nowMillis);
  }

  /** Forgets the run, because the journal is read first. */
  public void replaying() {
    start = EARLIER_RUN;
    last.set(0);
  }

  /** Begins a run after the journal has been read. */
  public void begin(long nowMillis) {
    long byClock = Math.clamp(nowMillis, 1, MAX_MILLIS) << BITS_PER_MILLISECOND;
    long first =
        last.updateAndGet(seen -> Math.max(byClock, seen == 0 ? 0 : seen + UNLOGGED_NUMBERS));
    if (readUnnumbered) {
      unnumbered(first);
    }
    start = first;
  }

  /** Returns a number between those of earlier runs and those of this run. */
  public long start() {
    return start;
  }

  /** Returns the highest number given out so far. */
  public long last() {
    return last.get();
  }

  /**
   * Returns the lock under which a publication is numbered and indexed; see {@code IndexingReader}.
   */
  public Object indexLock() {
    return indexLock;
  }

  /** Returns the unmarked messages of all light topics. Each partition has its own. */
  public UnmarkedNumbers unmarkedLight() {
    return unmarkedLight;
  }

  /** Like {@link #last}, and every publication up to that number has been indexed. */
  public long lastIndexed() {
    synchronized (indexLock) {
      return last();
    }
  }

  /** Draws a number. It need not go to a publication. */
  public long next() {
    return last.incrementAndGet();
  }

  /** Notes a number that was read from the journal. */
  public void seen(long arrival) {
    if (arrival > last.get()) {
      last.accumulateAndGet(arrival, Math::max);
    }
  }

  /** Returns the present, for dating a removal. */
  public long moment() {
    return start == EARLIER_RUN ? EARLIER_RUN : last();
  }

  /** Returns whether a {@link #moment} came before a subscriber first subscribed. */
  public boolean precedes(long moment, ArrivalMark subscriber) {
    return (moment == EARLIER_RUN ? start : moment) < subscriber.since();
  }

  /** Returns a number above which the journal has the number of every message; 0 if it has all. */
  public long lastUnnumbered() {
    return lastUnnumbered.get();
  }

  /** Replays a stored {@link #lastUnnumbered}, which accounts for all records before it. */
  public void recoverUnnumbered(long arrival) {
    readUnnumbered = false;
    unnumbered(arrival);
  }

  /** Notes that recovery has read messages without a number. */
  public void readUnnumbered() {
    readUnnumbered = true;
  }

  private void unnumbered(long arrival) {
    lastUnnumbered.accumulateAndGet(arrival, Math::max);
  }
}
