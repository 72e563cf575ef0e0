package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * One request's hold on a permit for slow work. Long work calls {@link #pause} between its steps,
 * so that it keeps no other request waiting and does not outlast its client. Used by the thread
 * that does the work.
 */
public final class Turn {
  private static final long SLICE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
  private static final long MAX_SECONDS = 60;

  private final Semaphore permits;
  private final BooleanSupplier over;
  private final LongSupplier nanos;
  private long sinceNanos;
  private long workedNanos;

  /** The permits must be fair. */
  Turn(Semaphore permits, BooleanSupplier over, LongSupplier nanos) {
    this.permits = permits;
    this.over = over;
    this.nanos = nanos;
  }

  void begin() {
    permits.acquireUninterruptibly();
    sinceNanos = nanos.getAsLong();
  }

  void end() {
    permits.release();
  }

  /** Like {@link #pause(Holding)}, for work that holds little memory. */
  public void pause() {
    pause(Runnable::run);
  }

  /**
   * Lets the waiting requests go first, if this one has had its slice. The caller must hold no
   * lock.
   *
   * @throws BlipException.Disconnected if the client has left
   * @throws BlipException.TimedOut if the work has taken too long, not counting its waits here
   */
  public void pause(Holding memory) {
    long slice = nanos.getAsLong() - sinceNanos;
    if (workedNanos + slice > TimeUnit.SECONDS.toNanos(MAX_SECONDS)) {
      throw new BlipException.TimedOut(
          "the search was not finished after "
              + MAX_SECONDS
              + " s; ask for fewer items, or narrow the search with after");
    }
    if (slice >= SLICE_NANOS && permits.hasQueuedThreads()) {
      workedNanos += slice;
      memory.during(() -> {
        end();
        begin();
      });
    }
    if (over.getAsBoolean()) {
      throw new BlipException.Disconnected("the client has left");
    }
  }

  /** Accounts for the memory that work holds while no permit bounds it. */
  @FunctionalInterface
  public interface Holding {
    /** Runs the wait, or throws if there is no memory. */
    void during(Runnable wait);
  }
}
