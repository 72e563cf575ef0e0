package io.blipmq.journal;

import java.io.IOException;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Syncs a while after a write, on a thread of its own, so that publishers do not wait for it: they
 * have been answered after the write. Under load it syncs once per interval, when idle not at all.
 *
 * <p>Records that nobody was promised wait longer. Each sync writes at least a whole page, so a
 * trickle of them would wear out flash storage.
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

  /** The same for a write without a promise, and when its sync is due. */
  private volatile boolean lingering;

  private volatile long lingerUntilNanos;
  private boolean stopped;

  /** Tells {@code failed} if a sync fails, once, on its own thread. */
  IntervalSync(Syncer syncer, Duration interval, LongSupplier nanos, Consumer<IOException> failed) {
    this.syncer = syncer;
    this.intervalNanos = interval.toNanos();
    this.nanos = nanos;
    this.failed = failed;
    thread = Thread.ofPlatform().daemon().name("blipmq-journal-sync").unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  /** Something was written; the writer only. */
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
    try {
      while (awaitDue() && step()) {}
    } catch (InterruptedException e) {
      // Nobody has a reason to; the close syncs what is left.
      Thread.currentThread().interrupt();
    }
  }

  /** Syncs what was written, if anything was and no sync has failed. */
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
    }
  }

  /** Waits for a write and then for the interval; false if there is nothing more to do. */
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

  /** Ends the thread, after a sync that is under way. What is not synced stays so. */
  void stop() {
    synchronized (this) {
      stopped = true;
      notifyAll();
    }
    Uninterruptibly.join(thread);
  }
}
