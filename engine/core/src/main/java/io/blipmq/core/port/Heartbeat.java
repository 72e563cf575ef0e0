package io.blipmq.core.port;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Shows an observer whether a worker makes progress. It reads no clock, and the observer never
 * wakes an idle worker. One thread at a time reports; any thread may observe.
 */
public final class Heartbeat {
  /** The {@link #step} of a worker that has nothing to do. */
  public static final long IDLE = 0;

  private final AtomicLong step = new AtomicLong(IDLE);
  private long steps;

  /** Reports that the worker begins another step. */
  public void working() {
    step.setOpaque(++steps);
  }

  /** Reports that the worker waits for work. */
  public void idle() {
    step.setOpaque(IDLE);
  }

  /** Returns the number of the running step, or {@link #IDLE}. */
  public long step() {
    return step.getOpaque();
  }
}
