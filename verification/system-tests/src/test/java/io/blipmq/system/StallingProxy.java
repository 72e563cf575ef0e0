package io.blipmq.system;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** Forwards connections to a local port, and stalls after a number of bytes. Any thread. */
final class StallingProxy implements AutoCloseable {
  private final ServerSocket listener;
  private final AtomicLong bytesLeft;
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

  private StallingProxy(ServerSocket listener, long bytes) {
    this.listener = listener;
    this.bytesLeft = new AtomicLong(bytes);
  }

  static StallingProxy open(int serverPort, long bytes) throws IOException {
    var proxy = new StallingProxy(new ServerSocket(0, 0, InetAddress.getLoopbackAddress()), bytes);
    Thread.startVirtualThread(() -> proxy.accept(serverPort));
    return proxy;
  }

  int port() {
    return listener.getLocalPort();
  }

  boolean hasStalled() {
    return bytesLeft.get() < 0;
  }

  private void accept(int serverPort) {
    try {
      while (true) {
        Socket client = listener.accept();
        sockets.add(client);
        var server = new Socket(InetAddress.getLoopbackAddress(), serverPort);
        sockets.add(server);
        Thread.startVirtualThread(() -> forward(client, server));
        Thread.startVirtualThread(() -> forward(server, client));
      }
    } catch (IOException closed) {
      // The test is over.
    }
  }

  private void forward(Socket from, Socket to) {
    byte[] block = new byte[8_192];
    try {
      InputStream in = from.getInputStream();
      for (int count = in.read(block); count >= 0; count = in.read(block)) {
        if (bytesLeft.addAndGet(-count) < 0) {
          return;
        }
        to.getOutputStream().write(block, 0, count);
      }
      to.shutdownOutput();
    } catch (IOException closed) {
      // One of the two ends has gone.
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
