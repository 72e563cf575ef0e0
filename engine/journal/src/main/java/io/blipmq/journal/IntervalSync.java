package io.blipmq.journal;

import io.blipmq.api.internal.Supervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Syncs some time after a write, on its own thread. Publishers do not wait for it, because they are
 * confirmed after the write. Under load it syncs once per interval, and when idle not at all.
 *
 * <p>Records without a durability guarantee wait longer. Each sync writes at least a whole page, so
 * a trickle of such records would wear out flash storage.
 */
final class IntervalSync {
  private static final long UNPROMISED_NANOS = 5_000_000_000L;

  private final Syncer syncer;
  private final long intervalNanos;
  private final Consumer<IOException> failed;
  private final LongSupplier nanos;
  private final Thread thread;

  /** True while a write waits for its sync; set under the lock, so that the wake-up is not lost. */
  private volatile boolean pending;

  /** True while a write without a durability guarantee waits for its later sync. */
  private volatile boolean lingering;

  private volatile long lingerUntilNanos;
  private boolean stopped;

  /**
   * Calls {@code failed} once, on the sync thread, if a sync fails. Any other failure ends the
   * thread, because it is unknown what has reached the disk.
   */
  IntervalSync(
      Syncer syncer,
      Duration interval,
      LongSupplier nanos,
      Consumer<IOException> failed,
      Consumer<Supervisor.Failure> owner) {
    this.syncer = syncer;
    this.intervalNanos = interval.toNanos();
    this.nanos = nanos;
    this.failed = failed;
    Runnable loop = this::run;
    thread =
        Supervisor.essential("blipmq-journal-sync", () -> Supervisor.outlastShortage(loop), owner);
  }

  void start() {
    thread.start();
  }

  /** Schedules a sync after a write. Writer only. */
  void wrote(boolean promised) {
    if (promised && !pending) {
      synchronized (this) {
        pending = true;
        notifyAll();
      }
    } else if (!promised && !lingering) {
      synchronized (this) {
        lingerUntilNanos = nanos.getAsLong() + UNPROMISED_NANOS;
        lingering = true;
        notifyAll();
      }
    }
  }

  private boolean isDue() {
    return pending || (lingering && nanos.getAsLong() - lingerUntilNanos >= 0);
  }

  private void run() {
    while (true) {
      try {
        if (!(awaitDue() && step())) {
          return;
        }
      } catch (InterruptedException e) {
        // Only stop() ends this thread.
      }
    }
  }

  /** Syncs if a sync is due and none has failed; returns whether it succeeded. */
  boolean step() {
    if (!isDue() || syncer.hasFailed()) {
      return false;
    }
    pending = false;
    lingering = false;
    try {
      syncer.sync();
      return true;
    } catch (IOException e) {
      failed.accept(e);
      return false;
    } catch (OutOfMemoryError e) {
      pending = true;
      throw e;
    }
  }

  /** Waits for a write and then for the interval; returns false once stopped. */
  private synchronized boolean awaitDue() throws InterruptedException {
    while (!isDue() && !stopped) {
      wait(lingering ? Math.max(1, (lingerUntilNanos - nanos.getAsLong()) / 1_000_000) : 0);
    }
    long due = System.nanoTime() + intervalNanos;
    long left = intervalNanos;
    while (left > 0 && !stopped) {
      wait(left / 1_000_000, (int) (left % 1_000_000));
      left = due - System.nanoTime();
    }
    return !stopped;
  }

  /** Stops the thread, waiting for a running sync. Does not sync the remaining writes. */
  void stop() {
    synchronized (this) {
      stopped = true;
      notifyAll();
    }
    Uninterruptibly.join(thread);
  }
}
