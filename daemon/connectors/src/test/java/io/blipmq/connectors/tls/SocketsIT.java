package io.blipmq.connectors.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

final class SocketsIT {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");
  private static final Duration LONG = Duration.ofSeconds(30);

  @Test
  void connectsWithoutDelayingSmallWrites() throws IOException {
    List<InetAddress> addresses = Sockets.resolve("127.0.0.1", LONG);
    assertThat(addresses).containsExactly(LOOPBACK);
    try (var server = new ServerSocket(0, 0, LOOPBACK);
        Socket socket = Sockets.connect(addresses, server.getLocalPort(), LONG)) {
      assertThat(socket.getTcpNoDelay()).isTrue();
    }
  }

  @Test
  void failsIfNoAddressAccepts() throws IOException {
    try (var notListening = new Socket()) {
      notListening.bind(new InetSocketAddress(LOOPBACK, 0));
      var address = (InetSocketAddress) notListening.getLocalSocketAddress();
      assertThatThrownBy(() -> Sockets.connect(List.of(address, address), Duration.ofSeconds(1)))
          .isInstanceOf(IOException.class);
    }
  }

  @Test
  void aSilentAddressGetsOnlyItsShareOfTheTimeout() throws IOException {
    List<Socket> backlog = new ArrayList<>();
    try (var silent = new ServerSocket(0, 1, LOOPBACK);
        var working = new ServerSocket(0, 0, LOOPBACK)) {
      // A listener with a full backlog does not answer.
      assertThatThrownBy(
              () -> {
                for (int i = 0; i < 100; i++) {
                  backlog.add(new Socket());
                  backlog.getLast().connect(address(silent), 100);
                }
              })
          .isInstanceOf(IOException.class);
      var addresses = new ArrayList<>(Collections.nCopies(600, address(working)));
      addresses.addFirst(address(silent));

      long before = System.nanoTime();
      try (Socket socket = Sockets.connect(addresses, LONG)) {
        assertThat(socket.getPort()).isEqualTo(working.getLocalPort());
        assertThat(Duration.ofNanos(System.nanoTime() - before)).isLessThan(LONG);
      }
    } finally {
      backlog.forEach(Sockets::abort);
    }
  }

  private static InetSocketAddress address(ServerSocket server) {
    return (InetSocketAddress) server.getLocalSocketAddress();
  }

  @Test
  void aTimerClosesItsSocketUnlessItIsCancelled() throws IOException {
    try (var kept = new Socket();
        var aborted = new Socket()) {
      assertThat(Sockets.abortAfter(kept, Duration.ofHours(1)).cancel(false)).isTrue();
      Future<?> timer = Sockets.abortAfter(aborted, Duration.ofMillis(1));
      await().atMost(LONG).until(aborted::isClosed);
      assertThat(timer.isDone()).isTrue();
      assertThat(kept.isClosed()).isFalse();
    }
  }
}
