package io.blipmq.core.timer;

/**
 * A timeout with a due time on both clocks. It is due when either clock gets there, so a jump of
 * the wall clock never holds it back. Any thread may read it; only one thread at a time may report
 * jumps.
 */
public abstract class DueTimeout extends Timeout {
  /** A change of the due time below this is only a rounding error. */
  private static final long CHANGE_MILLIS = 1_000;

  /** The original due time, in case a clock that was set back is corrected again. */
  private final long firstDueMillis;

  private volatile long dueMillis;
  private volatile long dueNanos;
  private volatile boolean started;

  /** Creates a timeout that is due at a time in milliseconds since 1970. */
  protected DueTimeout(long dueMillis) {
    this.firstDueMillis = dueMillis;
    this.dueMillis = dueMillis;
  }

  /** Returns the due time on the current wall clock; it moves back if the clock is set back. */
  public final long dueMillis() {
    return dueMillis;
  }

  /** Returns the due time by the monotonic clock. */
  public final long dueNanos() {
    return dueNanos;
  }

  /** Schedules this timeout for a time on the monotonic clock. */
  public final void schedule(TimerWheel wheel, long atNanos) {
    dueNanos = atNanos;
    started = true;
    wheel.schedule(this, atNanos);
  }

  /** Follows a jump of the wall clock; returns whether {@link #dueMillis} has changed. */
  public final boolean clockJumped(TimerWheel wheel, long nowMillis, long nowNanos) {
    if (!started) {
      return false;
    }
    long leftMillis = Math.ceilDiv(Math.max(0, dueNanos - nowNanos), 1_000_000);
    long leftByWall = Math.max(0, firstDueMillis - nowMillis);
    if (leftByWall < leftMillis) {
      dueNanos = nowNanos + leftByWall * 1_000_000;
      var ignored = wheel.move(this, dueNanos);
    }
    long due = Math.min(firstDueMillis, nowMillis + leftMillis);
    if (Math.abs(due - dueMillis) < CHANGE_MILLIS) {
      return false;
    }
    dueMillis = due;
    return true;
  }
}
