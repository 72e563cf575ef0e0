package io.blipmq.gateway.http;

import io.blipmq.gateway.connection.ChannelExecutor;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The single timer of a connection. Moving the deadline is free: when the timer fires, it checks
 * the current deadline and reschedules itself. Used on the connection's event loop.
 */
final class RequestTimer {
  /** How much of a request must arrive within the limit, so that a trickle cannot last for ever. */
  static final int MIN_PROGRESS_BYTES = 4 << 10;

  private final Channel channel;
  private final ChannelExecutor executor;
  private final Runnable expired;
  private final Runnable check = this::check;
  private long deadlineNanos;
  private long limitNanos;
  private boolean on;
  private @Nullable Future<?> timer;

  /** Whether the timer is watching the peer read a response, and how much remained unread. */
  private boolean sending;

  private long unsentBytes;

  /** What has arrived since the deadline was last set. */
  private int receivedBytes;

  RequestTimer(Channel channel, Runnable expired) {
    this.channel = channel;
    this.executor = ChannelExecutor.of(channel);
    this.expired = expired;
  }

  /** Requires input within this time. */
  void receiving(long limitMillis) {
    sending = false;
    receivedBytes = 0;
    start(limitMillis);
  }

  /** Counts a part of a request's body, and starts the time anew if enough has arrived. */
  void received(int bytes) {
    receivedBytes += bytes;
    if (receivedBytes >= MIN_PROGRESS_BYTES) {
      receivedBytes = 0;
      deadlineNanos = executor.nanoTime() + limitNanos;
    }
  }

  /** Requires the peer to read some output within each such interval. */
  void sending(long limitMillis) {
    sending = true;
    unsentBytes = unsent();
    start(limitMillis);
  }

  /** Clears the deadline. */
  void off() {
    on = false;
  }

  /** Cancels the timer after the connection has ended. */
  void end() {
    on = false;
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  private void start(long limitMillis) {
    limitNanos = TimeUnit.MILLISECONDS.toNanos(limitMillis);
    deadlineNanos = executor.nanoTime() + limitNanos;
    on = true;
    if (timer == null) {
      schedule(limitNanos);
    }
  }

  private void schedule(long inNanos) {
    timer = executor.schedule(check, inNanos, TimeUnit.NANOSECONDS);
  }

  private void check() {
    timer = null;
    if (!on || !channel.isActive()) {
      return;
    }
    long left = executor.nanosUntil(deadlineNanos);
    if (left <= 0 && sending && unsent() < unsentBytes) {
      unsentBytes = unsent();
      deadlineNanos = executor.nanoTime() + limitNanos;
      left = limitNanos;
    }
    if (left > 0) {
      schedule(left);
    } else {
      on = false;
      expired.run();
    }
  }

  private long unsent() {
    ChannelOutboundBuffer buffer = channel.unsafe().outboundBuffer();
    return buffer == null ? 0 : buffer.totalPendingWriteBytes() - buffer.currentProgress();
  }
}
