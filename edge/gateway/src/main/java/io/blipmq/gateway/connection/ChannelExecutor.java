package io.blipmq.gateway.connection;

import io.netty.channel.Channel;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.EventLoop;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.Future;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Runs a connection's tasks on the event loop that it belongs to when they run, which may be
 * another than when they were handed in: {@link EventLoops} moves connections. Any thread.
 *
 * <p>A connection moves between two tasks, never within one, and only while nothing that was
 * written to it is on its way. So no handler sees a second thread, and no listener of a write is
 * left behind. A task that finds the connection gone goes after it. While the connection is on its
 * way, it belongs to the new loop and is not registered there yet: tasks wait until it is.
 */
public final class ChannelExecutor implements Executor {
  private static final AttributeKey<ChannelExecutor> KEY =
      AttributeKey.valueOf(ChannelExecutor.class, "");

  private final Channel channel;

  // On the event loop, which uses these to see who has how much to do.
  boolean moving;

  /** The last window of its event loop in which the connection had something to do. */
  long window;

  /** How often it had in that window, and in the one before. */
  int works;

  int worksBefore;

  private ChannelExecutor(Channel channel) {
    this.channel = channel;
  }

  /** The one of that connection. */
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

  /** Whether the caller is on the event loop of the connection. */
  boolean inEventLoop() {
    return channel.eventLoop().inEventLoop();
  }

  /** A task to {@link #submit} again and again. */
  Runnable bind(Runnable task) {
    return new Runnable() {
      @Override
      public void run() {
        if (inEventLoop() && (channel.isRegistered() || !channel.isOpen())) {
          task.run();
        } else {
          submit(this);
        }
      }
    };
  }

  void submit(Runnable bound) {
    EventLoop loop = channel.eventLoop();
    if (!loop.isShuttingDown()) {
      loop.execute(bound);
    }
  }

  // ---- moving, on the event loop

  /** The connection has had something to do; now it may move, if its event loop is busy. */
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
    // Once no handler is running any more; the listener runs in the same task.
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
      // The transport has forgotten that it was waiting for the socket to take more.
      channel.unsafe().flush();
      return;
    }
    ChannelPromise arrived = new DefaultChannelPromise(channel, next);
    arrived.addListener(registered -> {
      if (!registered.isSuccess()) {
        // It was closed on its way, when there was no event loop to tell its handlers.
        channel.pipeline().fireChannelInactive().fireChannelUnregistered();
      }
    });
    // One task later: the transport may have left one behind that still writes.
    channel
        .eventLoop()
        .execute(() -> {
          var ignored = next.register(arrived);
        });
  }
}
