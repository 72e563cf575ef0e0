package io.blipmq.gateway.connection;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Closes a connection that has not introduced itself in time. Its wait for the broker's first
 * answer does not count. On the connection's event loop.
 */
public final class HandshakeTimeout extends ChannelInboundHandlerAdapter {
  private final Duration limit;
  private final GatewayStats stats;
  private @Nullable Future<?> timer;

  /** The deadline, without the connection's delay. */
  private long deadlineNanos;

  public HandshakeTimeout(Duration limit, GatewayStats stats) {
    this.limit = limit;
    this.stats = stats;
  }

  /** Cancels the timeout after a handshake. Returns false if it was already cancelled. */
  public static boolean met(ChannelHandlerContext ctx) {
    boolean waited = ctx.pipeline().get(HandshakeTimeout.class) != null;
    if (waited) {
      ctx.pipeline().remove(HandshakeTimeout.class);
    }
    return waited;
  }

  @Override
  public void handlerAdded(ChannelHandlerContext ctx) {
    ChannelExecutor executor = ChannelExecutor.of(ctx.channel());
    long nanos = TimeUnit.MILLISECONDS.toNanos(limit.toMillis());
    deadlineNanos = executor.nanoTime() + nanos - executor.delayNanos();
    waitFor(ctx, nanos);
  }

  private void waitFor(ChannelHandlerContext ctx, long nanos) {
    timer = ctx.executor().schedule(() -> passed(ctx), nanos, TimeUnit.NANOSECONDS);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  private void passed(ChannelHandlerContext ctx) {
    ChannelExecutor executor = ChannelExecutor.of(ctx.channel());
    long left = executor.nanosUntil(deadlineNanos + executor.delayNanos());
    if (left > 0) {
      waitFor(ctx, left);
      return;
    }
    StreamConnection stream = ctx.pipeline().get(StreamConnection.class);
    if (!ctx.isRemoved() && (stream == null || !stream.abandonPasswordCheck())) {
      stats.countProtocolError();
      // Closes through the whole pipeline, so that a WebSocket sends its close frame.
      ClientConnection.of(ctx.channel())
          .close(Cause.HELLO_TIMEOUT, "the limit is " + limit.toMillis() + " ms");
    }
  }
}
