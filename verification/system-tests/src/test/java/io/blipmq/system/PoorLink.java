package io.blipmq.system;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/** A relay to a local port that throttles, cuts and goes silent. Any thread. */
final class PoorLink implements AutoCloseable {
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();

  /** How many connections have been relayed. */
  final AtomicInteger connections = new AtomicInteger();

  /** How many more connections are cut once they have carried {@link #cutAfterBytes}. */
  final AtomicInteger cuts = new AtomicInteger();

  volatile int cutAfterBytes;

  /** The limit of each direction; 0 for none. */
  volatile int bytesPerSecond;

  private final ServerSocket server = new ServerSocket();
  private final Set<Pair> open = ConcurrentHashMap.newKeySet();
  private final AtomicLong upFreeNanos = new AtomicLong(System.nanoTime());
  private final AtomicLong downFreeNanos = new AtomicLong(System.nanoTime());
  private boolean down;

  private final class Pair {
    final Socket near;
    final Socket far;
    final AtomicLong carried = new AtomicLong();
    volatile boolean silent;

    Pair(Socket near, Socket far) {
      this.near = near;
      this.far = far;
    }

    void carry(Socket from, Socket to, AtomicLong freeNanos) {
      byte[] bytes = new byte[512];
      try {
        to.setTcpNoDelay(true);
        InputStream in = from.getInputStream();
        for (int count = in.read(bytes); count >= 0; count = in.read(bytes)) {
          throttle(count, freeNanos);
          if (carried.addAndGet(count) > cutAfterBytes
              && cuts.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
            break;
          }
          if (!silent) {
            to.getOutputStream().write(bytes, 0, count);
          }
        }
      } catch (IOException e) {
        // One side has closed the connection.
      }
      if (!silent) {
        close();
      }
    }

    void close() {
      open.remove(this);
      try (near;
          far) {
        silent = true;
      } catch (IOException e) {
        // They are unusable either way.
      }
    }
  }

  PoorLink(int target) throws IOException {
    // As on a real link, the sender keeps the bytes that have not crossed.
    server.setReceiveBufferSize(4_096);
    server.bind(new InetSocketAddress(HOST, 0));
    Thread.startVirtualThread(() -> {
      while (!server.isClosed()) {
        try {
          relay(server.accept(), target);
        } catch (IOException e) {
          // The test is over.
        }
      }
    });
  }

  private synchronized void relay(Socket near, int target) throws IOException {
    if (down) {
      near.close();
      return;
    }
    Pair pair = new Pair(near, new Socket(HOST, target));
    open.add(pair);
    connections.incrementAndGet();
    Thread.startVirtualThread(() -> pair.carry(pair.near, pair.far, upFreeNanos));
    Thread.startVirtualThread(() -> pair.carry(pair.far, pair.near, downFreeNanos));
  }

  private void throttle(int bytes, AtomicLong freeNanos) {
    int rate = bytesPerSecond;
    if (rate > 0) {
      long earliest = System.nanoTime() - 100_000_000;
      long due =
          freeNanos.updateAndGet(free -> Math.max(free, earliest) + bytes * 1_000_000_000L / rate);
      LockSupport.parkNanos(due - System.nanoTime());
    }
  }

  int port() {
    return server.getLocalPort();
  }

  /** The open connections carry nothing more but stay open, and new ones fail. */
  synchronized void goSilent() {
    down = true;
    open.forEach(pair -> pair.silent = true);
  }

  /** Closes the open connections, and new ones fail. */
  synchronized void goDown() {
    down = true;
    open.forEach(Pair::close);
  }

  synchronized void heal() {
    down = false;
  }

  @Override
  public void close() throws IOException {
    server.close();
    goDown();
  }
}
