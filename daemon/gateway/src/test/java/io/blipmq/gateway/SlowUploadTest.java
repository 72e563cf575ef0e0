package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.BufferMemory;
import io.blipmq.gateway.connection.Connections;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A picture of 200 kB takes 100 seconds to arrive. The connection's time is moved by hand. */
final class SlowUploadTest {
  private static final int PICTURE_BYTES = 200_000;
  private static final int BYTES_A_SECOND = 2_000;

  /** MQTT 3.1.1, with a keep alive of 10 seconds. */
  private static final String CONNECT = "100d00044d5154540402000a000163";

  /** To the topic "p" at QoS 1, with the packet identifier 1. */
  private static final String PUBLISH_HEADER = "32c59a0c0001700001";

  private final RunningGateway running = RunningGateway.start();
  private final EmbeddedChannel channel = new EmbeddedChannel();

  @BeforeEach
  void connect() {
    GatewayConfig config =
        GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    GatewayStats stats = new GatewayStats();
    GatewayServices services =
        new GatewayServices(
            running::broker,
            Authenticator.OPEN,
            config.limits(),
            stats,
            new BufferMemory(config.limits().bufferBytes(), stats),
            new Connections(1, false, stats),
            config.serverName(),
            new AtomicBoolean());
    Protocols protocols = Protocols.all(config, List.of());
    protocols.open(services);
    Listener listener = config.listeners().getFirst();
    channel.freezeTime();
    channel
        .pipeline()
        .addLast(
            ConnectionInitializer.of(
                config, services, listener, protocols.of(listener), null, false));
  }

  @AfterEach
  void close() {
    channel.finishAndReleaseAll();
    running.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void mqttOutlastsItsKeepAliveWhileBytesArrive(boolean webSocket) {
    beginMqttPublish(webSocket);

    upload(PICTURE_BYTES, BYTES_A_SECOND);

    assertThat(answered()).endsWith(text("40020001"));
    assertThat(running.broker().topic("p").endOffset(0)).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void mqttEndsWhenTheBytesStopInTheMiddleOfAPacket(boolean webSocket) {
    beginMqttPublish(webSocket);
    upload(PICTURE_BYTES / 2, BYTES_A_SECOND);

    pass(14);
    assertThat(channel.isOpen()).isTrue();
    pass(5);
    assertThat(channel.isOpen()).isFalse();
  }

  @Test
  void httpOutlastsItsRequestTimeoutWhileBytesArrive() {
    beginPost();

    upload(PICTURE_BYTES, BYTES_A_SECOND);

    assertThat(answered()).startsWith("HTTP/1.1 200 ");
    assertThat(running.broker().topic("p").endOffset(0)).isEqualTo(1);
  }

  @Test
  void httpRefusesATrickle() {
    beginPost();

    upload(3_000, 100);

    assertThat(answered()).startsWith("HTTP/1.1 408 ");
  }

  private void beginMqttPublish(boolean webSocket) {
    if (webSocket) {
      send(
          """
          GET /mqtt HTTP/1.1\r
          Host: localhost\r
          Connection: Upgrade\r
          Upgrade: websocket\r
          Sec-WebSocket-Version: 13\r
          Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r
          Sec-WebSocket-Protocol: mqtt\r
          \r
          """);
      assertThat(answered()).startsWith("HTTP/1.1 101 ");
    }
    // Each packet is one binary frame, whose mask is zero.
    send(text((webSocket ? "828f00000000" : "") + CONNECT));
    assertThat(answered()).endsWith(text("20020000"));
    String frame = "82ff%016x00000000".formatted(PUBLISH_HEADER.length() / 2 + PICTURE_BYTES);
    send(text((webSocket ? frame : "") + PUBLISH_HEADER));
  }

  private void beginPost() {
    send(
        "POST /api/v1/topics/p/messages HTTP/1.1\r\nHost: localhost\r\nContent-Length: "
            + PICTURE_BYTES
            + "\r\n\r\n");
  }

  private void upload(int bytes, int eachSecond) {
    char[] part = new char[eachSecond];
    Arrays.fill(part, 'x');
    for (int sent = 0; sent < bytes && channel.isOpen(); sent += eachSecond) {
      pass(1);
      send(new String(part));
    }
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      channel.advanceTimeBy(1, TimeUnit.SECONDS);
      channel.runPendingTasks();
    }
  }

  private void send(String bytes) {
    if (channel.isOpen()) {
      channel.writeInbound(Unpooled.copiedBuffer(bytes, ISO_8859_1));
    }
  }

  private String answered() {
    channel.runPendingTasks();
    StringBuilder answer = new StringBuilder();
    for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
      answer.append(part.toString(ISO_8859_1));
      part.release();
    }
    return answer.toString();
  }

  private static String text(String hex) {
    return new String(HexFormat.of().parseHex(hex), ISO_8859_1);
  }
}
