package io.blipmq.gateway.connection.balance;

import java.util.concurrent.TimeUnit;

/**
 * Uses as few event loops as the load needs, because waking a thread costs more than handling a
 * message. A connection starts on the first loop that is not busy. A busy loop moves some
 * connections to the least loaded one, but only if a processor is idle; otherwise another thread
 * would add only wake-ups. Two loops merge into the first again once their combined load is low.
 */
public final class FewestLoops implements LoopBalance {
  static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  public static final double BUSY = 0.8;

  /**
   * The load below which two loops merge. It is well below the load that splits one, so that
   * connections do not oscillate.
   */
  static final double LITTLE = 0.5;

  /** A loop that has reported no measurement for this long is asleep. */
  private static final long ASLEEP_NANOS = 5 * WINDOW_NANOS;

  /** A longer limit for a busy loop, which may be in a long task such as many TLS handshakes. */
  private static final long BUSY_ASLEEP_NANOS = 10 * ASLEEP_NANOS;

  // Guarded by this.
  private final double[] loads;
  private final long[] measuredNanos;

  public FewestLoops(int loops) {
    loads = new double[loops];
    measuredNanos = new long[loops];
  }

  @Override
  public long windowNanos() {
    return WINDOW_NANOS;
  }

  @Override
  public synchronized int place(long nowNanos) {
    for (int loop = 0; loop < loads.length; loop++) {
      if (load(loop, nowNanos) < BUSY) {
        return loop;
      }
    }
    return idlest(nowNanos);
  }

  @Override
  public synchronized Move measured(Work work) {
    int loop = work.loop();
    double load = work.load();
    loads[loop] = load;
    measuredNanos[loop] = work.nowNanos();
    if (load >= BUSY) {
      int idlest = idlest(work.nowNanos());
      double other = load(idlest, work.nowNanos());
      if (work.connections() > 1 && work.processorIdle() && other < LITTLE) {
        double part = (load - other) / 2;
        add(idlest, part, work.nowNanos());
        return new Move(idlest, Math.max(1, (int) (work.connections() * part / load)));
      }
      return new Move(loop, 0);
    }
    for (int first = 0; first < loop; first++) {
      if (load(first, work.nowNanos()) + load < LITTLE) {
        add(first, load, work.nowNanos());
        return new Move(first, ALL);
      }
    }
    return new Move(loop, 0);
  }

  private int idlest(long nowNanos) {
    int idlest = 0;
    for (int loop = 1; loop < loads.length; loop++) {
      if (load(loop, nowNanos) < load(idlest, nowNanos)) {
        idlest = loop;
      }
    }
    return idlest;
  }

  private double load(int loop, long nowNanos) {
    long longest = loads[loop] < BUSY ? ASLEEP_NANOS : BUSY_ASLEEP_NANOS;
    return nowNanos - measuredNanos[loop] > longest ? 0 : loads[loop];
  }

  /** Adds load that is moving to a loop, so that the other loops do not all choose it too. */
  private void add(int loop, double load, long nowNanos) {
    loads[loop] = load(loop, nowNanos) + load;
    measuredNanos[loop] = nowNanos;
  }
}
