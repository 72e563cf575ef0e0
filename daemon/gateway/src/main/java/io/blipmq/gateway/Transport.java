package io.blipmq.gateway;

import io.blipmq.gateway.connection.EventLoops;
import io.blipmq.gateway.connection.balance.FewestLoops;
import io.blipmq.gateway.connection.balance.LoopBalance;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.ServerChannel;
import io.netty.channel.ServerChannelRecvByteBufAllocator;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.SocketChannel;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.util.function.IntFunction;

/**
 * The socket implementation: epoll if it loads and is {@linkplain EpollRelease safe}, otherwise the
 * JDK's.
 *
 * @param handlers creates the I/O handler of an event loop
 * @param listener the type of a listening socket
 * @param balance creates the policy that assigns connections to a given number of event loops
 */
record Transport(
    IoHandlerFactory handlers,
    Class<? extends ServerChannel> listener,
    IntFunction<LoopBalance> balance) {
  private static final int ACCEPTS_PER_TURN = 64;

  /** Returns the best transport that this machine supports. */
  static Transport best() {
    return Epoll.isAvailable() && EpollRelease.isSafe()
        ? new Transport(
            EpollIoHandler.newFactory(), EpollServerSocketChannel.class, FewestLoops::new)
        : jdk();
  }

  /** Returns the JDK's transport. */
  static Transport jdk() {
    return new Transport(NioIoHandler.newFactory(), NioServerSocketChannel.class, FewestLoops::new);
  }

  /**
   * Lets a listener accept many connections in each turn of its event loop. By default, epoll takes
   * the first accept for a short read, and stops.
   */
  static RecvByteBufAllocator acceptBatches() {
    return new ServerChannelRecvByteBufAllocator()
        .respectMaybeMoreData(false)
        .maxMessagesPerRead(ACCEPTS_PER_TURN);
  }

  /** Creates an outgoing socket that this transport's event loops can serve. */
  SocketChannel socket() {
    return listener == NioServerSocketChannel.class
        ? new NioSocketChannel()
        : new EpollSocketChannel();
  }

  /** Creates up to this many event loops; 0 means one per core. */
  EventLoops loops(int threads) {
    int count = threads == 0 ? Runtime.getRuntime().availableProcessors() : threads;
    return new EventLoops(count, handlers, balance.apply(count));
  }
}
