package io.blipmq.client;

import io.blipmq.api.BlipException;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import io.netty.channel.EventLoop;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The timeout of one request. Event loop only.
 *
 * <p>On a slow link, a request or its response can wait long behind other frames. So if the time is
 * up while bytes are moving, a PING measures the queue, and a long queue restarts the timeout.
 */
final class RequestTimer implements ReplyHandler {
  private static final long LONG_QUEUE_NANOS = 1_000_000_000;

  private final EventLoop loop;
  private final Timing timing;
  private final long timeoutNanos;
  private final Supplier<@Nullable Connection> connection;
  private final Runnable expire;
  private @Nullable Runnable cancel;
  private long pingedNanos;

  RequestTimer(
      EventLoop loop,
      Timing timing,
      long timeoutNanos,
      Supplier<@Nullable Connection> connection,
      Runnable expire) {
    this.loop = loop;
    this.timing = timing;
    this.timeoutNanos = timeoutNanos;
    this.connection = connection;
    this.expire = expire;
  }

  void start() {
    cancel = timing.after(loop, timeoutNanos, this::check);
  }

  void stop() {
    if (cancel != null) {
      cancel.run();
      cancel = null;
    }
  }

  private void check() {
    Connection current = connection.get();
    if (current == null || !current.isMoving()) {
      expire.run();
      return;
    }
    pingedNanos = timing.nanoTime();
    current.ask(new ClientFrame.Ping(), this);
    current.flush();
  }

  @Override
  public void succeeded(ServerFrame pong) {
    if (cancel != null && timing.nanoTime() - pingedNanos >= LONG_QUEUE_NANOS) {
      start();
    } else if (cancel != null) {
      expire.run();
    }
  }

  @Override
  public void failed(BlipException reason) {
    if (cancel != null) {
      expire.run();
    }
  }

  @Override
  public boolean delaysClose() {
    return false;
  }
}
