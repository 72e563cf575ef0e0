package io.blipmq.journal;

import io.blipmq.api.FsyncPolicy;
import io.blipmq.api.internal.Supervisor;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Syncs some time after a write, on its own thread, unless the writer syncs first. Nobody waits for
 * it. Under load it syncs once per interval, and when idle not at all.
 *
 * <p>Records without a durability guarantee wait longer. Each sync writes at least a whole page, so
 * a trickle of such records would wear out flash storage.
 */
final class IntervalSync {
  private static final long UNPROMISED_NANOS = 5_000_000_000L;

  /** The interval of the policies that sync at once whenever somebody waits. */
  private static final Duration UNAWAITED = Duration.ofSeconds(1);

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

  /** When the interval of the pending write ends, by the system's clock. Guarded by this. */
  private long dueNanos = System.nanoTime();

  /** Whether the thread waits for a write. Guarded by this. */
  private boolean idle;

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

  /** Returns how long a write may stay unsynced under a policy; empty if there is no limit. */
  static Optional<Duration> interval(FsyncPolicy policy) {
    return switch (policy) {
      case FsyncPolicy.EveryN ignored -> Optional.of(UNAWAITED);
      case FsyncPolicy.Interval chosen -> Optional.of(chosen.interval());
      case FsyncPolicy.None ignored -> Optional.empty();
    };
  }

  void start() {
    thread.start();
  }

  /** Schedules a sync after a write. Writer only. */
  void wrote(boolean promised) {
    if (promised && !pending) {
      synchronized (this) {
        dueNanos = System.nanoTime() + intervalNanos;
        pending = true;
        if (idle) {
          notifyAll();
        }
      }
    } else if (!promised && !lingering) {
      synchronized (this) {
        lingerUntilNanos = nanos.getAsLong() + UNPROMISED_NANOS;
        lingering = true;
        notifyAll();
      }
    }
  }

  /** Cancels the scheduled sync, because the writer has synced all its writes. Writer only. */
  void synced() {
    pending = false;
    lingering = false;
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
    while (!stopped) {
      long left = dueNanos - System.nanoTime();
      idle = !isDue();
      if (idle) {
        wait(lingering ? Math.max(1, (lingerUntilNanos - nanos.getAsLong()) / 1_000_000) : 0);
      } else if (pending && left > 0) {
        wait(left / 1_000_000, (int) (left % 1_000_000));
      } else {
        return true;
      }
    }
    return false;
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
