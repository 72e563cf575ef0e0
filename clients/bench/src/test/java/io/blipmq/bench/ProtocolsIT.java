package io.blipmq.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

/** What brokers send, cut wherever a socket may cut it; two messages each, the later one first. */
final class ProtocolsIT {
  /** What a subscriber looks at: when it was sent, and publisher and number. */
  private static final String SECOND = "\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\1";

  private static final String FIRST = "\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\0";

  private static void parsed(String scheme, String bytes) throws IOException {
    byte[] all = bytes.getBytes(StandardCharsets.ISO_8859_1);
    try (ServerSocket broker = new ServerSocket(0, 1_000, InetAddress.getLoopbackAddress())) {
      URI target = URI.create(scheme + "://127.0.0.1:" + broker.getLocalPort());
      Dialect dialect = Dialect.of(PlanTest.plan(target, new Plan.Shape(1, 1, 1, 16, 0), 1, 1));
      for (int cut = 0; cut <= all.length; cut++) {
        try (LoadSubscriber loadSubscriber = new LoadSubscriber(dialect, 1, new Histogram(3))) {
          ByteBuffer in = ByteBuffer.allocate(all.length).put(all, 0, cut).flip();
          dialect.parse(in, loadSubscriber);
          in.compact().put(all, cut, all.length - cut).flip();
          dialect.parse(in, loadSubscriber);

          assertThat(in.hasRemaining()).isFalse();
          assertThat(loadSubscriber.received()).as("cut at %d", cut).isEqualTo(2);
          assertThat(loadSubscriber.outOfOrder()).isEqualTo(1);
        }
      }
    }
  }

  private static void refused(String scheme, String bytes, String why) {
    assertThatThrownBy(() -> parsed(scheme, bytes))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(why);
  }

  @Test
  void nats() throws IOException {
    parsed(
        "nats",
        "INFO {}\r\nMSG a.b 1 16\r\n" + SECOND + "\r\nPING\r\nMSG a 1 x 16\r\n" + FIRST + "\r\n");
    refused("nats", "MSG a 1 x\r\n\r\n", "not a number");
    refused("nats", "-ERR 'x'\r\n", "NATS says -ERR 'x'");
  }

  @Test
  void redis() throws IOException {
    String message = "*3\r\n$7\r\nmessage\r\n$1\r\na\r\n$16\r\n%s\r\n";
    parsed(
        "redis",
        "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n"
            + message.formatted(SECOND)
            + message.formatted(FIRST)
            + "+OK\r\n");
    refused("redis", "$x\r\n", "not a number");
    refused("redis", "-ERR no\r\n", "Redis says -ERR no");
  }

  @Test
  void mqtt() throws IOException {
    // The second one at QoS 1, with a long payload.
    parsed(
        "mqtt",
        " \2\0\0"
            + ("0\u0013\0\1a" + SECOND)
            + ("2\u00cd\1\0\1a\0\7" + FIRST + "x".repeat(184))
            + "\u00d0\0");
    refused("mqtt", "0\u00ff\u00ff\u00ff\u00ff\1", "malformed packet length");
    refused("mqtt", " \2\0\5", "refused with code 5");
  }
}
