package io.blipmq.stress;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy that forwards a server's output only after the server has saved its state. To its
 * clients, a server that saves late looks like one that saves before it answers. Any thread.
 */
final class CommitProxy implements AutoCloseable {
  private final ServerSocket listener;
  private final Set<Thread> copying = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Server server;

  private record Server(int port, BooleanSupplier save) {}

  private CommitProxy(ServerSocket listener) {
    this.listener = listener;
  }

  static CommitProxy open() throws IOException {
    var proxy = new CommitProxy(new ServerSocket(0, 0, InetAddress.getLoopbackAddress()));
    Thread.startVirtualThread(proxy::accept);
    return proxy;
  }

  int port() {
    return listener.getLocalPort();
  }

  /**
   * Sends new clients to that port.
   *
   * @param save makes the server save and waits; false if the server is gone
   */
  void forwardTo(int port, BooleanSupplier save) {
    server = new Server(port, save);
  }

  /** Closes all connections, and refuses clients until {@link #forwardTo} is called again. */
  void disconnect() {
    server = null;
    copying.forEach(Thread::interrupt);
  }

  private void accept() {
    try {
      while (true) {
        Socket client = listener.accept();
        Thread.startVirtualThread(() -> serve(client));
      }
    } catch (IOException e) {
      // The listening socket was closed.
    }
  }

  private void serve(Socket client) {
    copying.add(Thread.currentThread());
    Server target = server;
    try (client) {
      if (target != null) {
        Socket upstream = new Socket(InetAddress.getLoopbackAddress(), target.port());
        Thread.startVirtualThread(() -> copy(upstream, client, target.save()));
        copy(client, upstream, () -> true);
      }
    } catch (IOException e) {
      // The server is gone, which the client now sees.
    } finally {
      copying.remove(Thread.currentThread());
    }
  }

  private static void copy(Socket from, Socket to, BooleanSupplier mayPass) {
    byte[] buffer = new byte[64 << 10];
    try (from;
        to) {
      to.setTcpNoDelay(true);
      InputStream in = from.getInputStream();
      for (int n = in.read(buffer); n > 0 && mayPass.getAsBoolean(); n = in.read(buffer)) {
        to.getOutputStream().write(buffer, 0, n);
      }
    } catch (IOException e) {
      // One side is gone, which the other now sees.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
