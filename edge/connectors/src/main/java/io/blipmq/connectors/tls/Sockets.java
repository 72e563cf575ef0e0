package io.blipmq.connectors.tls;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Opens and closes TCP connections. Stateless. */
public final class Sockets {
  private Sockets() {}

  /** Tries the addresses in turn, each for its share of the time that is left. */
  public static Socket connect(List<InetAddress> addresses, int port, Duration timeout)
      throws IOException {
    return connect(
        addresses.stream().map(one -> new InetSocketAddress(one, port)).toList(), timeout);
  }

  /** The same for addresses with their ports. */
  public static Socket connect(List<InetSocketAddress> addresses, Duration timeout)
      throws IOException {
    long deadlineNanos = System.nanoTime() + TimeUnit.NANOSECONDS.convert(timeout);
    for (int i = 0; ; i++) {
      long millis = (deadlineNanos - System.nanoTime()) / 1_000_000 / (addresses.size() - i);
      Socket socket = new Socket();
      try {
        socket.connect(addresses.get(i), Math.clamp(millis, 1, Integer.MAX_VALUE));
        socket.setTcpNoDelay(true);
        return socket;
      } catch (IOException e) {
        abort(socket);
        if (i == addresses.size() - 1) {
          throw e;
        }
      }
    }
  }

  /** Closes a socket, whatever its state. */
  public static void abort(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // It is gone, which is what was wanted.
    }
  }
}
