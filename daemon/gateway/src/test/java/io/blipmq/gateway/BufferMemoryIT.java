package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.testkit.Configs;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Peers that stop in the middle, or do not read, while the buffers of connections are few. */
final class BufferMemoryIT {
  private static final int HALF = 100_000;
  private static final int WHOLE = 900_000;

  private static RunningGateway start(long bufferBytes) {
    return RunningGateway.start(
        config -> config.withLimits(Configs.with(config.limits(), "bufferBytes", bufferBytes)));
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /** How something begins that never ends, by protocol. */
  private static final Map<String, byte[]> BEGINNINGS =
      Map.of(
          "JSON lines",
          ascii("{\"command\":"),
          "native",
          ascii("\0\0\0\13\1\0\0\0\0\0\0\0\1\0\2" + length(WHOLE) + "\3\0\0\0\0\0\0\0\1"),
          "MQTT",
          ascii("\20\14\0\4MQTT\4\2\0\0\0\0" + "\62\240\367\66"),
          "HTTP body",
          ascii(head("POST /api/v1/topics/t/messages HTTP/1.1", "Content-Length: 900000")),
          "WebSocket",
          ascii(
              head(
                      "GET /ws HTTP/1.1",
                      "Upgrade: websocket",
                      "Connection: Upgrade",
                      "Sec-WebSocket-Version: 13",
                      "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==")
                  + "\201\377\0\0\0\0"
                  + length(WHOLE)
                  + "\0\0\0\0"));

  private static String head(String... lines) {
    return String.join("\r\n", lines) + "\r\nHost: a\r\n\r\n";
  }

  private static String length(int bytes) {
    return new String(
        ByteBuffer.allocate(Integer.BYTES).putInt(bytes).array(), StandardCharsets.ISO_8859_1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"JSON lines", "native", "MQTT", "HTTP body", "WebSocket"})
  void closesOnlyTheClientThatStopsHalfway(String protocol) {
    var bytes = new ByteArrayOutputStream();
    bytes.writeBytes(BEGINNINGS.get(protocol));
    bytes.writeBytes(new byte[HALF]);
    // The statistics omit an incomplete WebSocket frame, except for what came with the upgrade.
    int counted = protocol.equals("WebSocket") ? BEGINNINGS.get(protocol).length : bytes.size();
    stopsInTheMiddle(bytes.toByteArray(), counted);
  }

  @Test
  void closesOnlyTheClientThatStopsAmongManyHeaders() {
    stopsInTheMiddle(ascii("GET / HTTP/1.1\r\nHost: a\r\n" + "a:b\r\n".repeat(2_500)));
  }

  @Test
  void closesOnlyTheClientThatStopsInsideAFlatBuffer() {
    byte[] whole = Buffers.command(Buffers.PUB, "t", "x".repeat(WHOLE));
    byte[] half = ByteBuffer.allocate(HALF).putInt(whole.length).put(whole, 0, HALF - 4).array();
    stopsInTheMiddle(half);
  }

  private static void stopsInTheMiddle(byte[] half) {
    stopsInTheMiddle(half, half.length);
  }

  private static void stopsInTheMiddle(byte[] half, int countedBytes) {
    List<Peer> stopped = new ArrayList<>();
    try (RunningGateway server = start(10 * HALF);
        Lines witness = Lines.connect(server.port())) {
      witness.done(Lines.subscribe("t"));
      for (int i = 0; i < 40; i++) {
        Peer peer = Peer.connect(server.port());
        stopped.add(peer);
        long expected = server.gateway().stats().receivedBytes() + countedBytes;
        peer.sendBytes(half);
        // A peer has not stalled until the broker has read its bytes. If they were read in the
        // middle of the witness's message, the witness would be the one that has stalled longest.
        await()
            .pollInterval(Duration.ofMillis(1))
            .until(() -> server.gateway().stats().receivedBytes() >= expected);
      }
      await().until(() -> server.gateway().stats().evicted() > 0);
      String line = Lines.sendAll("t", "x".repeat(HALF));
      witness.send(line);
      assertThat(List.of(witness.read(), witness.read()))
          .containsExactlyInAnyOrder(Lines.SUCCESS, Lines.delivered(line, 0));
    } finally {
      stopped.forEach(Peer::close);
    }
  }

  @Test
  void aSlowReaderGetsEverythingAlsoWhereBuffersAreShort() {
    int messages = 500;
    try (RunningGateway server = start(200_000);
        Peer publisher = Peer.pushed(server.port());
        Peer slow = Peer.connect(server.port(), 16 * 1024)) {
      slow.send(1, new ClientFrame.Hello(2)).expect(1, ServerFrame.Welcome.class);
      Push.subscribe(slow, "t", SubscribeOptions.unnamed().withCapacity(10_000), 1_000_000);
      Message large = Message.of(new byte[32 * 1024]);
      for (int i = 1; i <= messages; i++) {
        Push.publish(publisher, i, "t", large);
        Push.confirm(publisher, i);
      }
      assertThat(server.broker().stats().delivered()).isLessThan(messages);
      assertThat(Push.deliveries(slow, messages)).hasSize(messages);
      assertThat(server.gateway().stats().evicted()).isZero();
    }
  }
}
