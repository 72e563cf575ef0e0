package io.blipmq.client;

/**
 * Adapts the prefetch of a group's consumer, unless its options fix it. Event loop only.
 *
 * <p>The <i>window</i> is the number of deliveries that may wait in the inbox or be on their way,
 * beyond those that receivers are waiting for. It grows when the program empties the inbox quickly.
 * When a delivery has waited for {@value #STALE_MILLIS} ms, the buffered deliveries return to the
 * broker and the window shrinks to zero. So a slow worker holds only its current work, and a fast
 * one a full window. A program that does not wait for messages keeps its inbox, or it would never
 * find any. One that has not begun to read gives its inbox back after a second.
 */
final class Prefetch {
  private static final int STALE_MILLIS = 100;
  private static final long STALE_NANOS = STALE_MILLIS * 1_000_000L;
  private static final long UNREAD_NANOS = 1_000_000_000;
  private static final long QUICK_NANOS = STALE_NANOS / 4;
  private static final long RATE_PERIOD_NANOS = 1_000_000_000;
  private static final int FIRST_WINDOW = 32;

  private final int max;
  private int window;
  private long arrived;
  private long arrivedNanos;
  private long arrivedAtGrowth;

  /** Arrivals are counted for a period, so that a trickle does not open the window. */
  private long periodNanos;

  private long arrivedBeforePeriod;

  /** The value of {@code arrived} at {@code markedNanos}, used to age the buffered deliveries. */
  private long marked;

  private long markedNanos;

  Prefetch(int max) {
    this.max = max;
    this.window = Math.min(max, FIRST_WINDOW);
  }

  /** Restores the first window, for a program that begins to read late. */
  void reopen() {
    window = Math.max(window, Math.min(max, FIRST_WINDOW));
  }

  void arrived(int count, long now) {
    if (arrived == 0 || now - periodNanos > RATE_PERIOD_NANOS) {
      periodNanos = now;
      arrivedBeforePeriod = arrived;
    }
    arrived += count;
    arrivedNanos = now;
  }

  /** Returns how much credit to grant now, given the credit that the broker has left. */
  long credit(Inbox.Demand demand, long brokerCredit, long now) {
    if (demand.style() == Inbox.Style.PICKS) {
      return max;
    }
    window = Math.clamp(demand.shortBatch(), window, max);
    if (demand.style() == Inbox.Style.POLLS) {
      // A polling application gets only the messages fetched between two of its polls.
      boolean limiting = demand.ranDry() && arrived - arrivedAtGrowth >= window;
      arrivedAtGrowth = demand.ranDry() ? arrived : arrivedAtGrowth;
      window = Math.min(max, Math.max(limiting ? 4 * window : window, FIRST_WINDOW));
    } else if (demand.ranDry() && arrived > arrivedAtGrowth && now - arrivedNanos < QUICK_NANOS) {
      arrivedAtGrowth = arrived;
      long needed = Math.min(4L * window + 1, 2 * (arrived - arrivedBeforePeriod) - 1);
      window = Math.clamp(needed, window, max);
    }
    long has = demand.buffered() + brokerCredit;
    long missing = window + demand.wanted() - has;
    return demand.wanted() > has || missing >= Math.max(1, window / 2) ? missing : 0;
  }

  /** Whether the buffered deliveries should return to the broker; if so, resets the window. */
  boolean isStale(int buffered, Inbox.Style style, long now) {
    if (arrived - buffered >= marked) {
      marked = arrived;
      markedNanos = now;
      return false;
    }
    boolean stale =
        switch (style) {
          case WAITS -> now - markedNanos >= STALE_NANOS;
          case UNKNOWN -> now - markedNanos >= UNREAD_NANOS;
          case POLLS, PICKS -> false;
        };
    if (!stale) {
      return false;
    }
    window = 0;
    arrivedAtGrowth = arrived;
    marked = 0;
    return true;
  }
}
