package io.blipmq.cli.messages;

import io.blipmq.cli.shell.Pipe;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a group's messages out of a pipe whose reader is slow. A pipe holds 64 KiB, which may be
 * thousands of jobs that other consumers could do, and that are lost if the reader dies. One
 * thread.
 *
 * <p>The next batch is taken only when the reader has emptied the pipe, and is as large as the
 * reader gets through in a tenth of a second, but at least one message. A reader that keeps up with
 * the largest batch is not waited for. Neither is one that has never read anything, because some
 * programs read only after this command has ended.
 */
final class ReaderPace {
  private static final long BATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long FIRST_READ_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long MIN_PAUSE_NANOS = TimeUnit.MICROSECONDS.toNanos(50);
  private static final long MAX_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The lowest batch estimate. Below 1, since even a slow reader takes one message at once. */
  private static final double MIN_BATCH = 0.5;

  private final int maxBatch;
  private final LongSupplier clock;
  private @Nullable Pipe pipe;
  private double batch = MIN_BATCH;
  private boolean hasRead;

  /** Creates the pace. Without a pipe, every batch has the maximum size. */
  ReaderPace(@Nullable Pipe pipe, int maxBatch, LongSupplier clock) {
    this.pipe = pipe;
    this.maxBatch = maxBatch;
    this.clock = clock;
  }

  /** Returns how many messages may be printed before {@link #await}. */
  int batch() {
    return pipe == null ? maxBatch : (int) Math.max(1, batch);
  }

  /** Returns the current time, on the clock that {@link #await} uses. */
  long now() {
    return clock.getAsLong();
  }

  /** Waits until the reader has taken a batch whose printing began at that time. */
  void await(int messages, long beganNanos) throws IOException, InterruptedException {
    if (pipe == null || messages == 0) {
      return;
    }
    boolean keepsUp = batch == maxBatch && now() - beganNanos < BATCH_NANOS;
    if (!keepsUp && !awaitEmpty(pipe, beganNanos)) {
      pipe = null;
      return;
    }
    double fitting = (double) messages * BATCH_NANOS / Math.max(1, now() - beganNanos);
    if (fitting < messages) {
      batch = Math.max(MIN_BATCH, fitting);
    } else if (messages >= batch()) {
      batch = Math.min(maxBatch, Math.min(2 * batch, fitting));
    }
  }

  private boolean awaitEmpty(Pipe from, long beganNanos) throws IOException, InterruptedException {
    int first = from.unread();
    for (int unread = first; unread > 0; unread = from.unread()) {
      long waited = now() - beganNanos;
      hasRead |= unread < first;
      if (!hasRead && waited > FIRST_READ_NANOS) {
        return false;
      }
      LockSupport.parkNanos(Math.clamp(waited / 8, MIN_PAUSE_NANOS, MAX_PAUSE_NANOS));
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
    }
    hasRead = true;
    return true;
  }
}
