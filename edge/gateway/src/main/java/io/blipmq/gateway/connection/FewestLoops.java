package io.blipmq.gateway.connection;

import java.util.concurrent.TimeUnit;

/**
 * As few event loops as the load needs: waking a sleeping thread costs more than what it has to do
 * for a message. Connections begin on the first loop that is not busy. A busy one hands some over
 * to the loop that has the least to do, if a processor is idle: without one, another thread adds
 * nothing but its wake-ups. What two loops have to do together goes to the first of them again once
 * it is little.
 */
public final class FewestLoops implements LoopBalance {
  static final long WINDOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  static final double BUSY = 0.8;

  /** Far enough below what makes one loop two that connections do not go to and fro. */
  static final double LITTLE = 0.5;

  /** A loop that has not been looked at for so long is asleep. */
  private static final long ASLEEP_NANOS = 5 * WINDOW_NANOS;

  /** A busy one may be in the middle of what takes long, such as many TLS handshakes. */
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

  /** Counts what is on its way to a loop, so that not every other one sends something too. */
  private void add(int loop, double load, long nowNanos) {
    loads[loop] = load(loop, nowNanos) + load;
    measuredNanos[loop] = nowNanos;
  }
}
