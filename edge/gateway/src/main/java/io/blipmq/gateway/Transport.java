package io.blipmq.gateway;

import io.blipmq.gateway.connection.EventLoops;
import io.blipmq.gateway.connection.FewestLoops;
import io.blipmq.gateway.connection.LoopBalance;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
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
 * How sockets are served: by epoll where it loads, else by what the JDK has.
 *
 * @param handlers makes the I/O handler of an event loop
 * @param listener the type of a listening socket
 * @param balance decides for so many event loops which connections belong to which
 */
record Transport(
    IoHandlerFactory handlers,
    Class<? extends ServerChannel> listener,
    IntFunction<LoopBalance> balance) {
  /** The best that this machine has. */
  static Transport best() {
    return Epoll.isAvailable()
        ? new Transport(
            EpollIoHandler.newFactory(), EpollServerSocketChannel.class, FewestLoops::new)
        : jdk();
  }

  /** That of the JDK. */
  static Transport jdk() {
    return new Transport(NioIoHandler.newFactory(), NioServerSocketChannel.class, FewestLoops::new);
  }

  /** A socket to connect with, which its event loops can serve. */
  SocketChannel socket() {
    return listener == NioServerSocketChannel.class
        ? new NioSocketChannel()
        : new EpollSocketChannel();
  }

  /** That many event loops at the most; 0 for one per core. */
  EventLoopGroup loops(int threads) {
    int count = threads == 0 ? Runtime.getRuntime().availableProcessors() : threads;
    return new EventLoops(count, handlers, balance.apply(count));
  }
}
