package io.blipmq.gateway.connection;

import io.blipmq.api.internal.Supervisor;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.channel.ServerChannel;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.Future;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a connection's tasks on its current event loop. {@link EventLoops} can move a connection, so
 * that may differ from its loop when the task was submitted. Any thread.
 *
 * <p>A connection moves only between tasks, and only while it has no write in progress. So no
 * handler runs on two threads, and no write listener is left on the old loop. A task that finds the
 * connection moved follows it. During a move, the connection belongs to the new loop but is not
 * registered there yet, and tasks wait until it is.
 */
public final class ChannelExecutor implements Executor {
  private static final AttributeKey<ChannelExecutor> KEY =
      AttributeKey.valueOf(ChannelExecutor.class, "");

  private static final long INPUT_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final Channel channel;

  /** The registration with the current event loop; null before the first one. */
  LoopScheduler.@Nullable Source socket;

  // Used on the event loop, to measure the activity of each connection.
  boolean moving;

  /** The last measuring window of the event loop in which the connection was active. */
  long window;

  /** How often it was active in that window, and in the previous one. */
  int works;

  int worksBefore;

  private ChannelExecutor(Channel channel) {
    this.channel = channel;
  }

  /** Returns the channel's executor, creating it on first use. */
  public static ChannelExecutor of(Channel channel) {
    ChannelExecutor known = channel.attr(KEY).get();
    if (known != null) {
      return known;
    }
    ChannelExecutor executor = new ChannelExecutor(channel);
    ChannelExecutor first = channel.attr(KEY).setIfAbsent(executor);
    return first == null ? executor : first;
  }

  /** Runs a task, unless the server is going down. */
  @Override
  public void execute(Runnable task) {
    submit(bind(task));
  }

  /** Runs a task later, unless it is cancelled or the server is going down. */
  public Future<?> schedule(Runnable task, long delay, TimeUnit unit) {
    EventLoop loop = channel.eventLoop();
    return loop.isShuttingDown()
        ? loop.newSucceededFuture(null)
        : loop.schedule(bind(task), delay, unit);
  }

  /** Returns the time of the clock that {@link #schedule} follows. */
  public long nanoTime() {
    return channel.eventLoop().ticker().nanoTime();
  }

  /**
   * Returns the time until a deadline for the peer. It does not pass while the peer's input waits
   * for its turn, because that delay is not the peer's fault. Call it on the event loop.
   */
  public long nanosUntil(long deadlineNanos) {
    long left = deadlineNanos - nanoTime();
    return left <= 0 && socket != null && socket.isWaiting() ? INPUT_WAIT_NANOS : left;
  }

  /**
   * Runs the expensive first step of a handshake when the event loop has time for it, or never if
   * the connection closes first. Call it on the event loop, while no other step waits.
   */
  public void defer(Runnable step) {
    if (socket == null) {
      execute(step);
    } else {
      socket.defer(step);
    }
  }

  /**
   * Like {@link #defer}, but runs the step at once unless the connection has had to wait for its
   * first answer, as those of a crowd do.
   */
  public void deferInCrowd(Runnable step) {
    if (delayNanos() < LoopScheduler.SLICE_NANOS) {
      step.run();
    } else {
      defer(step);
    }
  }

  /** Returns how long the peer has waited for its first answer. Call it on the event loop. */
  long delayNanos() {
    return socket == null ? 0 : socket.delayNanos();
  }

  /** Whether the caller is on the event loop of the connection. */
  boolean inEventLoop() {
    return channel.eventLoop().inEventLoop();
  }

  /** Wraps a task so that it can be passed to {@link #submit} repeatedly. */
  Runnable bind(Runnable task) {
    return new Runnable() {
      @Override
      public void run() {
        if (inEventLoop() && (channel.isRegistered() || !channel.isOpen())) {
          runOrClose(task);
        } else {
          submit(this);
        }
      }
    };
  }

  /** The task may be a keep-alive or a delivery, so the client must not wait for it in vain. */
  void runOrClose(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      failed(e);
    }
  }

  /** Reports a failure, and closes the connection. A listener stays open. */
  void failed(Throwable cause) {
    Supervisor.taskFailed("connection", cause);
    if (!(channel instanceof ServerChannel)) {
      ClientConnection.of(channel).failing(cause);
      var ignored = channel.close();
    }
  }

  void submit(Runnable bound) {
    EventLoop loop = channel.eventLoop();
    if (!loop.isShuttingDown()) {
      loop.execute(bound);
    }
  }

  // ---- moving, on the event loop

  /** Records activity. The connection may now move if its event loop is busy. */
  public void worked() {
    if (channel.eventLoop() instanceof EventLoops.Loop loop) {
      EventLoop next = loop.worked(this);
      if (next != loop && channel.pipeline().get(HandshakeTimeout.class) == null) {
        move(next);
      }
    }
  }

  private void move(EventLoop next) {
    moving = true;
    // Deregisters once no handler is running; the listener runs in the same task.
    channel.deregister().addListener(left -> register(next));
  }

  private void register(EventLoop next) {
    moving = false;
    if (!channel.isOpen()) {
      return;
    }
    ChannelOutboundBuffer written = channel.unsafe().outboundBuffer();
    if (written == null
        || written.totalPendingWriteBytes() > 0
        || !written.isEmpty()
        || channel.eventLoop().isShuttingDown()) {
      var ignored = channel.eventLoop().register(channel);
      // Registering made the transport forget that it was waiting for the socket to become
      // writable.
      channel.unsafe().flush();
      return;
    }
    ChannelPromise arrived = new DefaultChannelPromise(channel, next);
    arrived.addListener(registered -> {
      if (!registered.isSuccess()) {
        // It was closed during the move, when no event loop could notify its handlers.
        channel.pipeline().fireChannelInactive().fireChannelUnregistered();
      }
    });
    // Registers in a later task, because the transport may have queued a task that still writes.
    channel
        .eventLoop()
        .execute(() -> {
          var ignored = next.register(arrived);
        });
  }
}
