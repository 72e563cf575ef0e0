package io.blipmq.connectors.bridge;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The frames and the handshake of RFC 6455. */
final class WebSocketStreamTest {
  private final List<String> pings = new ArrayList<>();

  private static DataInputStream input(byte[] bytes) {
    return new DataInputStream(new ByteArrayInputStream(bytes));
  }

  private WebSocketStream stream(String frames) {
    return new WebSocketStream(
        input(MqttPeer.bytes(frames)), ping -> pings.add(new String(ping, UTF_8)));
  }

  /** Checks the header of a client's frame, and returns its payload. */
  static byte[] unmask(InputStream in, String header, int length) throws IOException {
    byte[] expected = MqttPeer.bytes(header);
    assertThat(in.readNBytes(expected.length)).isEqualTo(expected);
    byte[] mask = in.readNBytes(4);
    byte[] payload = in.readNBytes(length);
    for (int i = 0; i < length; i++) {
      payload[i] ^= mask[i % 4];
    }
    return payload;
  }

  @ParameterizedTest
  @CsvSource({"0, 80", "125, FD", "126, FE007E", "65535, FEFFFF", "65536, FF0000000000010000"})
  void writesAMaskedFrameWithTheShortestLength(int length, String header) throws IOException {
    byte[] payload = new byte[length];
    new Random(length).nextBytes(payload);
    InputStream frame = input(WebSocketStream.frame(WebSocketStream.BINARY, payload));
    assertThat(unmask(frame, "82" + header, length)).isEqualTo(payload);
    assertThat(frame).isEmpty();
  }

  @Test
  void masksAndKeysVary() {
    var frames = Stream.generate(() -> ByteBuffer.wrap(WebSocketStream.frame(2, new byte[0])));
    assertThat(frames.limit(4).distinct()).hasSizeGreaterThan(1);
    assertThat(refusedRequest("", "not support")).isNotEqualTo(refusedRequest("", "not support"));
  }

  @Test
  void joinsDataFramesAroundControlFrames() throws IOException {
    String ping = "p".repeat(125);
    String medium = "m".repeat(126);
    String large = "l".repeat(65_536);
    WebSocketStream in =
        stream(
            "0201 'a' 897D '%s' 0000 8A02 'no' 807E007E '%s' 827F0000000000010000 '%s' 8800 8201 00"
                .formatted(ping, medium, large));
    assertThat(in.read()).isEqualTo('a');
    byte[] rest = new byte[126 + 65_536];
    new DataInputStream(in).readFully(rest);
    assertThat(rest).asString(UTF_8).isEqualTo(medium + large);
    assertThat(pings).containsExactly(ping);
    assertThatThrownBy(in::read).isInstanceOf(EOFException.class);
  }

  @Test
  void endsWithATruncatedFrame() throws IOException {
    assertThat(stream("8205 'ab'").readAllBytes()).asString(UTF_8).isEqualTo("ab");
  }

  @ParameterizedTest
  @ValueSource(strings = {"8280", "827F8000000000000000", "887E007E", "897E007E", "8A7E007E"})
  void refusesMaskedFramesAndInvalidLengths(String frame) {
    assertThatThrownBy(stream(frame)::read).hasMessageContaining("malformed WebSocket frame");
  }

  @Test
  void explainsAFailedUpgradeWithoutThePath() {
    refusedRequest("HTTP/1.0 404 Not Found\r\n\r\n", "with 404;");
    refusedRequest("HTTP/1.1 101 OK\r\nSec-WebSocket-Accept: wrong\r\n\r\n", "with 101;");
    refusedRequest("\0".repeat(16_380) + "\r\n\r\n", "with no HTTP;");
    refusedRequest("x".repeat(16_381) + "\r\n\r\n", "does not support WebSocket");
    refusedRequest("HTTP/1.1 101 OK\r\n", "does not support WebSocket");
  }

  private static String refusedRequest(String response, String problem) {
    var request = new ByteArrayOutputStream();
    DataInputStream in = input(response.getBytes(UTF_8));
    assertThatThrownBy(() -> WebSocketStream.handshake(in, request, "host", "/secret"))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(problem)
        .hasMessageNotContaining("secret");
    return request.toString(UTF_8);
  }
}
