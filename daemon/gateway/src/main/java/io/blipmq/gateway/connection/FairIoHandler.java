package io.blipmq.gateway.connection;

import io.blipmq.core.port.Heartbeat;
import io.netty.channel.Channel;
import io.netty.channel.IoEvent;
import io.netty.channel.IoHandle;
import io.netty.channel.IoHandler;
import io.netty.channel.IoHandlerContext;
import io.netty.channel.IoRegistration;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollIoEvent;
import io.netty.channel.epoll.EpollIoHandle;
import io.netty.channel.epoll.EpollIoOps;
import io.netty.channel.nio.NioIoHandle;
import io.netty.channel.unix.FileDescriptor;
import io.netty.util.concurrent.Ticker;
import java.nio.channels.SelectableChannel;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Lets a {@link LoopScheduler} decide which events of a transport are handled. The others are
 * ignored: their bytes stay in the kernel, and the next poll reports them again, because both
 * transports are level-triggered. Used on the event loop, except for {@link #wakeup}.
 */
final class FairIoHandler implements IoHandler {
  /** Idle only while the loop waits for its sockets. */
  final Heartbeat heartbeat = new Heartbeat();

  final LoopScheduler scheduler;
  private final IoHandler transport;

  FairIoHandler(IoHandler transport, Ticker clock) {
    this.transport = transport;
    this.scheduler = new LoopScheduler(clock);
  }

  @Override
  public int run(IoHandlerContext context) {
    scheduler.beginTurn();
    heartbeat.idle();
    int events = transport.run(context);
    heartbeat.working();
    scheduler.endPoll();
    return events;
  }

  @Override
  public IoRegistration register(IoHandle handle) throws Exception {
    // Netty has no other public way from a handle to its channel.
    Channel channel = ((Channel.Unsafe) handle).voidPromise().channel();
    Socket socket =
        handle instanceof NioIoHandle
            ? new JdkSocket(channel, handle)
            : new EpollSocket(channel, handle);
    ChannelExecutor.of(channel).socket = socket;
    return transport.register(socket);
  }

  @Override
  public void initialize() {
    transport.initialize();
  }

  @Override
  public void prepareToDestroy() {
    transport.prepareToDestroy();
  }

  @Override
  public void destroy() {
    transport.destroy();
    heartbeat.idle();
  }

  @Override
  public void wakeup() {
    transport.wakeup();
  }

  @Override
  public boolean isCompatible(Class<? extends IoHandle> type) {
    return transport.isCompatible(type);
  }

  /** A channel's registration with this event loop. */
  // The interface's close may throw any exception.
  @SuppressWarnings("try")
  private abstract class Socket extends LoopScheduler.Source implements IoHandle {
    final IoHandle handle;
    private final Channel channel;
    private final ClientConnection client;
    private @Nullable IoRegistration registration;
    private @Nullable IoEvent event;

    Socket(Channel channel, IoHandle handle) {
      scheduler.super(
          channel instanceof ServerChannel ? channel : channel.parent(),
          channel instanceof ServerChannel,
          ChannelExecutor.of(channel).socket);
      this.handle = handle;
      this.channel = channel;
      this.client = ClientConnection.of(channel);
    }

    abstract boolean isHangUp(IoEvent event);

    @Override
    public final void handle(IoRegistration registration, IoEvent event) {
      heartbeat.working();
      this.registration = registration;
      this.event = event;
      ready(isHangUp(event));
    }

    @Override
    final boolean handleEvent() {
      int before = client.publishes;
      try {
        handle.handle(Objects.requireNonNull(registration), Objects.requireNonNull(event));
      } catch (RuntimeException | Error e) {
        ChannelExecutor.of(channel).failed(e);
      }
      // The end of a connection can publish its will.
      return client.publishes != before || !channel.isOpen();
    }

    @Override
    final void run(Runnable due) {
      if (channel.isOpen()) {
        ChannelExecutor.of(channel).runOrClose(due);
      }
    }

    @Override
    final void submit(Runnable task) {
      ChannelExecutor.of(channel).submit(task);
    }

    @Override
    public final void registered() {
      handle.registered();
    }

    @Override
    public final void unregistered() {
      leave();
      handle.unregistered();
    }

    @Override
    public final void close() throws Exception {
      handle.close();
    }
  }

  @SuppressWarnings("try")
  private final class EpollSocket extends Socket implements EpollIoHandle {
    EpollSocket(Channel channel, IoHandle handle) {
      super(channel, handle);
    }

    @Override
    boolean isHangUp(IoEvent event) {
      return ((EpollIoEvent) event).ops().contains(EpollIoOps.EPOLLRDHUP);
    }

    @Override
    public FileDescriptor fd() {
      return ((EpollIoHandle) handle).fd();
    }
  }

  @SuppressWarnings("try")
  private final class JdkSocket extends Socket implements NioIoHandle {
    JdkSocket(Channel channel, IoHandle handle) {
      super(channel, handle);
    }

    /** The JDK's selector cannot tell the end of the input from other input. */
    @Override
    boolean isHangUp(IoEvent event) {
      return false;
    }

    @Override
    public SelectableChannel selectableChannel() {
      return ((NioIoHandle) handle).selectableChannel();
    }
  }
}
