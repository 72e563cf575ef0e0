package io.blipmq.ratis;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Member;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import javax.net.ssl.SSLHandshakeException;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioSocketChannel;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandshakeTimeoutException;

/**
 * Shares the node-to-node port between Ratis and relayed clients. The first byte of a connection
 * decides: gRPC begins with HTTP/2's {@code P} or with a TLS record, and a relay with {@code B}.
 * The socket itself is handed over, so no bytes are copied. Any thread.
 *
 * <p>TLS ends here and not in gRPC, which cannot serve connections with and without it on one port.
 * A running cluster needs both while it gets a secret.
 */
final class NodePort {
  private static final Logger LOG = Logger.of(NodePort.class);
  private static final int RELAY = 'B';
  private static final int TLS_HANDSHAKE = 0x16;
  private static final long REFUSAL_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final int FIRST_BYTE_MILLIS = 10_000;

  private final NodeSecurity security;
  private final AtomicLong nextRefusalNanos = new AtomicLong(System.nanoTime());
  private volatile Predicate<SocketChannel> relayed = socket -> false;

  NodePort(NodeSecurity security) {
    this.security = security;
  }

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
    return server.sslContext(null).channelFactory(Acceptor::new);
  }

  /** Logs at most once a minute, because a refused node tries again all the time. */
  private void refused(SocketAddress peer, String reason) {
    long now = System.nanoTime();
    long due = nextRefusalNanos.get();
    if (now - due >= 0 && nextRefusalNanos.compareAndSet(due, now + REFUSAL_INTERVAL_NANOS)) {
      LOG.warn(
          "event=cluster_node_refused peer={} reason=\"{}; give all nodes the same cluster.secret"
              + " or cluster.tls_ca\"",
          peer,
          reason);
    }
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
      SocketAddress peer = socket.getRemoteAddress();
      boolean encrypted = first == TLS_HANDSHAKE;
      if (encrypted ? security.incoming().isEmpty() : security.isRequired()) {
        refused(peer, encrypted ? "only the peer uses TLS" : "the peer has proved nothing");
        return false;
      }
      var channel = new GrpcSocket(this, socket, first);
      if (encrypted) {
        SslHandler tls = security.incoming().orElseThrow().newHandler(channel.alloc());
        var ignored =
            tls.handshakeFuture()
                .addListener(done -> {
                  if (done.cause() instanceof SSLHandshakeException failure
                      && !(failure instanceof SslHandshakeTimeoutException)) {
                    refused(peer, String.valueOf(failure.getMessage()));
                  }
                });
        channel.pipeline().addLast(tls);
      }
      pipeline().fireChannelRead(channel);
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
