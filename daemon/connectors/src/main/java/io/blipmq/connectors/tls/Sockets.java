package io.blipmq.connectors.tls;

import io.blipmq.api.internal.Supervisor;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Opens and closes TCP connections. Stateless. */
public final class Sockets {
  private Sockets() {}

  /**
   * Looks up the addresses of a host.
   *
   * @throws IOException if the host is unknown, or the name server does not answer in time
   */
  public static List<InetAddress> resolve(String host, Duration timeout) throws IOException {
    FutureTask<InetAddress[]> lookup = new FutureTask<>(() -> InetAddress.getAllByName(host));
    Supervisor.startTask("blipmq-lookup", lookup);
    try {
      return List.of(lookup.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS));
    } catch (ExecutionException e) {
      throw new IOException("unknown host " + host, e);
    } catch (TimeoutException e) {
      throw new IOException(
          "the name " + host + " was not resolved within " + timeout.toMillis() + " ms", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("the lookup of " + host + " was interrupted", e);
    }
  }

  /** Closes a socket after a delay, unless the returned future is cancelled first. */
  public static Future<?> abortAfter(Socket socket, Duration delay) {
    CompletableFuture<Void> timer = new CompletableFuture<>();
    var ignored =
        timer
            .completeOnTimeout(null, TimeUnit.NANOSECONDS.convert(delay), TimeUnit.NANOSECONDS)
            .thenRun(() -> abort(socket));
    return timer;
  }

  /** Tries the addresses in turn, giving each an equal share of the remaining time. */
  public static Socket connect(List<InetAddress> addresses, int port, Duration timeout)
      throws IOException {
    return connect(
        addresses.stream().map(one -> new InetSocketAddress(one, port)).toList(), timeout);
  }

  /** Like {@link #connect(List, int, Duration)}, for addresses that include their ports. */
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
      // The socket is unusable either way.
    }
  }
}
