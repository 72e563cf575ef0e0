package io.blipmq.ratis;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Member;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.function.Predicate;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;

/**
 * Shares the node-to-node port between Ratis and relayed clients. The first byte of a connection
 * decides: gRPC begins with HTTP/2's {@code P} or with a TLS record, and a relay with {@code B}.
 * The socket itself is handed over, so no bytes are copied. Any thread.
 */
final class NodePort {
  private static final Logger LOG = Logger.of(NodePort.class);
  private static final int RELAY = 'B';
  private static final int FIRST_BYTE_MILLIS = 10_000;

  private volatile Predicate<SocketChannel> relayed = socket -> false;

  /** See {@link io.blipmq.cluster.Replicator#onRelay}. */
  void onRelay(Predicate<SocketChannel> taker) {
    relayed = taker;
  }

  /**
   * Checks that this node can listen at its address. Ratis reports such a failure as the end of the
   * process, with several stack traces.
   *
   * @throws BlipException.Disconnected if the name is unknown, or the address cannot be bound
   */
  static void checkAddress(Member self) {
    try (ServerSocketChannel trial = ServerSocketChannel.open()) {
      trial.bind(new InetSocketAddress(InetAddress.getByName(self.host()), self.port()));
    } catch (IOException e) {
      String reason =
          e instanceof UnknownHostException ? "the name does not resolve yet" : e.getMessage();
      throw new BlipException.Disconnected(
          "cannot listen on %s, this node's address in cluster.nodes: %s"
              .formatted(self.address(), reason));
    }
  }

  /** Makes Ratis use the JDK's sockets, because only those can be handed to another Netty. */
  static RaftProperties withJdkSockets(RaftProperties settings) {
    GrpcConfigKeys.setUseEpoll(settings, false);
    GrpcConfigKeys.Server.setBossGroupSize(settings, 1);
    GrpcConfigKeys.Server.setWorkerGroupSize(
        settings, Math.min(4, Runtime.getRuntime().availableProcessors()));
    return settings;
  }

  /** Makes the server listen through this port. */
  NettyServerBuilder share(NettyServerBuilder server) {
    return server.channelFactory(Acceptor::new);
  }

  private final class Acceptor extends NioServerSocketChannel {
    @Override
    protected int doReadMessages(List<Object> accepted) throws IOException {
      SocketChannel socket = javaChannel().accept();
      if (socket != null) {
        Supervisor.startTask("blipmq-node-port", () -> dispatch(socket));
      }
      return 0;
    }

    private void dispatch(SocketChannel socket) {
      try {
        boolean taken = false;
        try {
          taken = handOver(socket);
        } finally {
          if (!taken) {
            socket.close();
          }
        }
      } catch (IOException e) {
        LOG.debug("a connection to the port between nodes ended before its first byte", e);
      }
    }

    private boolean handOver(SocketChannel socket) throws IOException {
      socket.socket().setSoTimeout(FIRST_BYTE_MILLIS);
      int first = socket.socket().getInputStream().read();
      if (first < 0 || !isOpen()) {
        return false;
      }
      if (first == RELAY) {
        return relayed.test(socket);
      }
      pipeline().fireChannelRead(new GrpcSocket(this, socket, first));
      return true;
    }
  }

  /** Gives gRPC the byte that was read ahead, together with the bytes that follow it. */
  private static final class GrpcSocket extends NioSocketChannel {
    private int first;

    GrpcSocket(NioServerSocketChannel parent, SocketChannel socket, int first) {
      super(parent, socket);
      this.first = first;
    }

    @Override
    protected int doReadBytes(ByteBuf into) throws Exception {
      if (first < 0) {
        return super.doReadBytes(into);
      }
      into.writeByte(first);
      first = -1;
      return 1 + Math.max(0, super.doReadBytes(into));
    }
  }
}
