package io.blipmq.connectors.bridge;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.SocketException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MqttSocketIT {
  private static final MqttOptions WEB_SOCKET = MqttOptions.defaults().withWebSocket("/m?a=b");

  private final MqttPeer peer = new MqttPeer();

  MqttSocketIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    peer.close();
  }

  private String upgradeRequest() throws IOException {
    peer.accept();
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n") < 0) {
      head.append((char) peer.in().readUnsignedByte());
    }
    return head.toString();
  }

  @Test
  void exchangesPacketsAndAnswersPingsOverWebSocket() throws Exception {
    var connecting = MqttPeer.inBackground(() -> MqttSocket.connect(peer.remote(), WEB_SOCKET));
    String request = upgradeRequest();
    assertThat(request.lines())
        .startsWith("GET /m?a=b HTTP/1.1", "Host: 127.0.0.1:" + peer.remote().port())
        .contains("Upgrade: websocket", "Connection: Upgrade")
        .contains("Sec-WebSocket-Version: 13", "Sec-WebSocket-Protocol: mqtt");
    String key = request.replaceAll("(?s).*Sec-WebSocket-Key: (\\S+).*", "$1");
    byte[] proof = (key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").getBytes(US_ASCII);
    byte[] digest = MessageDigest.getInstance("SHA-1").digest(proof);
    String accept = Base64.getEncoder().encodeToString(digest);
    peer.write("'HTTP/1.1 101 OK\r\nSec-WebSocket-Accept: " + accept + "\r\n\r\n'");

    try (MqttSocket socket = connecting.get()) {
      for (int ping = 1; ping <= 2; ping++) {
        peer.write("8203 4002 01 8901 0" + ping + "8201 02");
        assertThat(socket.read().body().array()).containsExactly(1, 2);
        assertThat(WebSocketStreamTest.unmask(peer.in(), "8A81", 1)).containsExactly(ping);
      }
      socket.send(MqttPeer.bytes("E000"));
      assertThat(WebSocketStreamTest.unmask(peer.in(), "8282", 2)).containsExactly(0xE0, 0);
    }
  }

  @Test
  void closesTheSocketAfterARefusedUpgrade() throws IOException {
    var connecting = MqttPeer.inBackground(() -> MqttSocket.connect(peer.remote(), WEB_SOCKET));
    upgradeRequest();
    peer.write("'HTTP/1.1 403 Forbidden\r\n\r\n'");
    assertThatThrownBy(connecting::get).hasMessageContaining("403");
    assertThat(peer.in().read()).isEqualTo(-1);
  }

  @Test
  void onlyAWaitForBytesCountsAsSilence() throws Exception {
    try (MqttSocket socket = MqttSocket.connect(peer.remote(), MqttOptions.defaults())) {
      peer.accept();
      socket.established(0);
      Future<MqttSocket.Packet> reading = MqttPeer.inBackground(socket::read);
      await().atMost(MqttPeer.LONG).until(() -> socket.transit.silentNanos(System.nanoTime()) > 0);
      assertThat(socket.isBetweenPackets()).isTrue();
      peer.write("30 FF7F");
      await().atMost(MqttPeer.LONG).until(() -> !socket.isBetweenPackets());
      peer.write("07".repeat(16_383));
      assertThat(reading.get().body().remaining()).isEqualTo(16_383);
      assertThat(socket.transit.silentNanos(System.nanoTime())).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({"0, ''", "29, C000", "30, ''"})
  void adoptsOnlyAShorterKeepAlive(int seconds, String written) throws IOException {
    try (MqttSocket socket = MqttSocket.connect(peer.remote(), MqttOptions.defaults())) {
      peer.accept();
      socket.established(seconds);
    }
    assertThat(peer.in()).hasBinaryContent(MqttPeer.bytes(written));
  }

  @Test
  void abortingDiscardsThePacketsThatWait() throws IOException {
    try (MqttSocket socket = MqttSocket.connect(peer.remote(), MqttOptions.defaults())) {
      peer.accept();
      var steps = new Outgoing.Steps(0, TimeUnit.HOURS.toNanos(1));
      Outgoing packet = socket.writer.send(Outgoing.Kind.ANSWERED, new byte[3_000], steps);
      peer.in().skipNBytes(32);
      socket.abort();
      peer.hangUp();
      assertThatThrownBy(socket::read).isInstanceOf(SocketException.class);
      assertThat(peer.in().read()).isEqualTo(-1);
      assertThat(packet.written).isFalse();
    }
  }
}
