package io.blipmq.threads;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.EmbeddedOptions;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** A broker with a port, and a client that reaches it through a relay on the loopback address. */
final class SocketSite implements Site {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();

  private final BlipMQ broker;
  private final ServerSocket relay;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private @Nullable BlipMQ client;

  private SocketSite(BlipMQ broker, ServerSocket relay) {
    this.broker = broker;
    this.relay = relay;
  }

  static SocketSite open(EmbeddedOptions options) throws IOException {
    BrokerSettings settings =
        BrokerSettings.defaults()
            .withListen("127.0.0.1:0")
            .withServerSetting("server.shutdown_timeout_ms", "100");
    var site = new SocketSite(BlipMQ.open(options, settings), new ServerSocket(0, 50, HOST));
    Thread.ofPlatform().daemon().start(site::accept);
    return site;
  }

  @Override
  public BlipMQ embedded() {
    return broker;
  }

  @Override
  public synchronized BlipMQ remote() {
    if (client == null) {
      client =
          BlipMQ.connect(
              ConnectOptions.to("127.0.0.1:" + relay.getLocalPort())
                  .withConnectTimeout(Duration.ofMinutes(1)));
    }
    return client;
  }

  private void accept() {
    try {
      while (true) {
        Socket near = relay.accept();
        var far = new Socket(HOST, broker.port().orElseThrow());
        sockets.add(near);
        Thread.ofPlatform().daemon().start(() -> copy(near, far));
        Thread.ofPlatform().daemon().start(() -> copy(far, near));
      }
    } catch (IOException e) {
      if (!relay.isClosed()) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private void copy(Socket from, Socket to) {
    try (from;
        to) {
      to.setTcpNoDelay(true);
      from.getInputStream().transferTo(to.getOutputStream());
    } catch (IOException ignored) {
      // The link was cut.
    }
    sockets.remove(from);
  }

  @Override
  public void cut() {
    sockets.forEach(SocketSite::closeSocket);
  }

  @Override
  public synchronized void close() {
    if (client != null) {
      client.close();
    }
    closeSocket(relay);
    broker.close();
  }

  private static void closeSocket(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
