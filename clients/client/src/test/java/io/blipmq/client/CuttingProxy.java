package io.blipmq.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/** Between a client and a broker: passes bytes on, and cuts connections when it is told to. */
final class CuttingProxy implements AutoCloseable {
  private final ServerSocket listener;
  private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
  private volatile int target;
  private volatile CompletableFuture<Void> toClients = CompletableFuture.completedFuture(null);

  CuttingProxy(int target) {
    this.target = target;
    try {
      listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Thread.ofVirtual().start(this::accept);
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** New connections go to that port; 0 refuses them. */
  void target(int port) {
    target = port;
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        connect(listener.accept());
      } catch (IOException e) {
        // The next one may do better; if the listener is closed, this is the end.
      }
    }
  }

  @SuppressWarnings("AddressSelection") // The loopback address is a literal one.
  private void connect(Socket client) throws IOException {
    sockets.add(client);
    try {
      Socket broker = new Socket(InetAddress.getLoopbackAddress(), target);
      sockets.add(broker);
      Thread.ofVirtual().start(() -> pump(client, broker, false));
      Thread.ofVirtual().start(() -> pump(broker, client, true));
    } catch (IOException | IllegalArgumentException e) {
      end(client);
    }
  }

  private void pump(Socket from, Socket to, boolean toClient) {
    byte[] bytes = new byte[8_192];
    try {
      for (int n = from.getInputStream().read(bytes);
          n >= 0;
          n = from.getInputStream().read(bytes)) {
        if (toClient) {
          toClients.join();
        }
        to.getOutputStream().write(bytes, 0, n);
      }
    } catch (IOException e) {
      // Cut.
    }
    end(from);
    end(to);
  }

  /** Keeps the broker's bytes waiting, as in the socket of a suspended process. */
  void hold() {
    toClients = new CompletableFuture<>();
  }

  /** Ends a {@link #hold}. */
  void release() {
    toClients.complete(null);
  }

  /** Cuts every connection, wherever it is in a frame. */
  void cut() {
    sockets.forEach(this::end);
  }

  private void end(Socket socket) {
    sockets.remove(socket);
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    try {
      listener.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    cut();
    release();
  }
}
