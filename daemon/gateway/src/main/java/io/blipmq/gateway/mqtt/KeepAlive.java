package io.blipmq.gateway.mqtt;

import io.blipmq.gateway.connection.ChannelExecutor;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Detects a client that has been silent for 1.5 times its keep alive. A part of a packet counts as
 * a sign of life, because a client on a slow link cannot ping in the middle of a large message.
 * Used on the event loop.
 */
final class KeepAlive {
  private final ChannelExecutor executor;
  private final long limitNanos;
  private final Runnable silent;
  private long lastHeardNanos;
  private long lastAnswerNanos;
  private @Nullable Future<?> timer;

  /** Starts the timer; 0 seconds disables it. */
  KeepAlive(ChannelExecutor executor, int seconds, Runnable silent) {
    this.executor = executor;
    this.limitNanos = TimeUnit.SECONDS.toNanos(seconds) * 3 / 2;
    this.silent = silent;
    heard();
    lastAnswerNanos = lastHeardNanos;
    if (seconds > 0) {
      check();
    }
  }

  void heard() {
    lastHeardNanos = executor.nanoTime();
  }

  /**
   * Notes that packets have arrived which the broker leaves unread. Returns true twice in each keep
   * alive, when the client is due an answer.
   */
  boolean heldBack() {
    heard();
    boolean due = limitNanos > 0 && lastHeardNanos - lastAnswerNanos >= limitNanos / 3;
    lastAnswerNanos = due ? lastHeardNanos : lastAnswerNanos;
    return due;
  }

  private void check() {
    long left = executor.nanosUntil(lastHeardNanos + limitNanos);
    if (left <= 0) {
      silent.run();
    } else {
      timer = executor.schedule(this::check, left, TimeUnit.NANOSECONDS);
    }
  }

  void stop() {
    if (timer != null) {
      timer.cancel(false);
    }
  }
}
