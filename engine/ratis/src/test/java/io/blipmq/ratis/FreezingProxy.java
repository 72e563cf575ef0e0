package io.blipmq.ratis;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** A TCP proxy whose connections can fall silent without being closed. Any thread. */
final class FreezingProxy implements AutoCloseable {
  private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private volatile int frozenBelow;

  FreezingProxy(int port) throws IOException {
    Thread.startVirtualThread(() -> accept(port));
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Drops all further bytes of the connections that are open now; new ones work. */
  void freeze() {
    frozenBelow = sockets.size();
  }

  private void accept(int port) {
    try {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(InetAddress.getLoopbackAddress(), port);
        int number = sockets.size();
        sockets.addAll(List.of(client, server));
        Thread.startVirtualThread(() -> copy(client, server, number));
        Thread.startVirtualThread(() -> copy(server, client, number));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void copy(Socket from, Socket to, int number) {
    byte[] bytes = new byte[8_192];
    try (to) {
      for (int n; (n = from.getInputStream().read(bytes)) > 0; ) {
        if (number >= frozenBelow) {
          to.getOutputStream().write(bytes, 0, n);
        }
      }
    } catch (IOException closed) {
      // One side has gone.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
