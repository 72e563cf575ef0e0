package io.blipmq.testkit.daemon;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Ports for servers that cannot listen on port 0, because others must know the port in advance or
 * after a restart. Any thread.
 *
 * <p>A port that the system chose may go to another process while its server is down. These ports
 * are below the range from which systems choose. A JVM claims one against other test JVMs by
 * listening on a twin port until it exits.
 */
public final class Ports {
  private static final int FIRST = 12_000;
  private static final int COUNT = 4_000;
  private static final int ATTEMPTS = 100;

  /** Keeps the sockets reachable: the garbage collector would close them. */
  private static final Queue<ServerSocket> CLAIMS = new ConcurrentLinkedQueue<>();

  private Ports() {}

  /** Returns a free port of the loopback address that no other test gets while this JVM runs. */
  public static int reserve() {
    for (int attempt = 1; ; attempt++) {
      int port = FIRST + ThreadLocalRandom.current().nextInt(COUNT);
      try {
        CLAIMS.add(listen(port + COUNT));
        listen(port).close();
        return port;
      } catch (IOException taken) {
        if (attempt == ATTEMPTS) {
          throw new AssertionError("found no free port in " + ATTEMPTS + " attempts", taken);
        }
      }
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
