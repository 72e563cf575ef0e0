package io.blipmq.testkit;

import java.io.IOException;
import java.net.Socket;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Keeps sockets open until their test class ends. Otherwise the garbage collector closes a socket
 * that the test no longer refers to, and the broker loses that client at a random moment. Any
 * thread, but test classes in one JVM must not overlap.
 */
public final class OpenSockets implements AfterAllCallback {
  private static final Queue<Socket> SOCKETS = new ConcurrentLinkedQueue<>();

  /** Returns an unconnected socket, which the test may also close itself. */
  public static Socket create() {
    var socket = new Socket();
    SOCKETS.add(socket);
    return socket;
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    if (context.getRequiredTestClass().isMemberClass()) {
      return;
    }
    for (Socket socket = SOCKETS.poll(); socket != null; socket = SOCKETS.poll()) {
      socket.close();
    }
  }
}
