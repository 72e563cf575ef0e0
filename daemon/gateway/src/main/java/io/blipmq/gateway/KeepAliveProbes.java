package io.blipmq.gateway;

import io.blipmq.gateway.connection.Protocol;
import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.channel.socket.nio.NioSocketChannel;
import jdk.net.ExtendedSocketOptions;

/**
 * Finds vanished Redis clients as soon as Redis does, because their protocol has no heartbeat.
 * Other connections keep the system's times, so that a sleeping device is not woken. Stateless.
 */
final class KeepAliveProbes {
  private static final int IDLE_SECONDS = 300;
  private static final int INTERVAL_SECONDS = 100;
  private static final int PROBES = 3;

  private KeepAliveProbes() {}

  /** Sets the times for a protocol's connection. Netty skips an option that the system lacks. */
  static void configure(Channel channel, Protocol protocol) {
    if (!protocol.name().equals("redis") || !channel.isOpen()) {
      return;
    }
    ChannelConfig config = channel.config();
    if (channel instanceof NioSocketChannel) {
      config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), IDLE_SECONDS);
      config.setOption(
          NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), INTERVAL_SECONDS);
      config.setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), PROBES);
    } else {
      config.setOption(EpollChannelOption.TCP_KEEPIDLE, IDLE_SECONDS);
      config.setOption(EpollChannelOption.TCP_KEEPINTVL, INTERVAL_SECONDS);
      config.setOption(EpollChannelOption.TCP_KEEPCNT, PROBES);
    }
  }
}
