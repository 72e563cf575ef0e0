package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.collection;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.testkit.Configs;
import io.blipmq.testkit.tls.CertificateFiles;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A message that is too large for the kernel's buffers goes to more devices than copies fit. */
final class MqttBroadcastIT {
  private static final int DEVICES = 24;
  private static final int PACKET_BYTES = 512 << 10;

  /** PUBLISH to "f" at QoS 1, with packet identifier 1 and subscription identifier 7. */
  private static final String HEADER = "32808020" + "000166" + "0001" + "020b07";

  private static CertificateFiles certificate;

  private final byte[] firmware = new byte[PACKET_BYTES - 8];
  private final List<Socket> devices = new ArrayList<>();
  private final RunningGateway server =
      RunningGateway.start(config ->
          config
              .withLimits(Configs.with(config.limits(), "bufferBytes", 3L << 20))
              .withTls(
                  new TlsConfig(
                      List.of(certificate.certificate()),
                      List.of(certificate.key()),
                      Optional.empty())));

  @BeforeAll
  static void makeCertificate(@TempDir Path folder) {
    certificate = CertificateFiles.make(folder, "localhost", "EC");
  }

  @AfterEach
  void close() throws IOException {
    for (Socket device : devices) {
      device.close();
    }
    server.close();
  }

  private static SocketFactory tlsSockets() throws IOException {
    var trusted = PemFiles.certificates(certificate.certificate());
    var context = (JdkSslContext) SslContextBuilder.forClient().trustManager(trusted).build();
    return context.context().getSocketFactory();
  }

  private static void send(Socket device, String first, String body) throws IOException {
    String packet = "%s%02x%s".formatted(first, body.length() / 2, body);
    device.getOutputStream().write(HexFormat.of().parseHex(packet));
  }

  private static void expect(Socket device, String hex) throws IOException {
    assertThat(HexFormat.of().formatHex(device.getInputStream().readNBytes(hex.length() / 2)))
        .isEqualTo(hex);
  }

  private void subscribe(SocketFactory sockets, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      Socket device = sockets.createSocket();
      devices.add(device);
      device.setReceiveBufferSize(32 << 10);
      device.setSoTimeout(30_000);
      device.connect(server.gateway().address());
      send(device, "10", MqttPeer.connect("d" + i, 2, ""));
      expect(device, "20");
      device.getInputStream().skipNBytes(device.getInputStream().read());
      send(device, "82", "0001" + "020b07" + "000166" + "01");
      expect(device, "900400010001");
    }
  }

  private void broadcast() {
    // On the loopback, the kernel would take megabytes for each connection.
    assertThat(server.gateway())
        .extracting("connections.open", collection(Channel.class))
        .allMatch(channel -> channel.config().setOption(ChannelOption.SO_SNDBUF, 32 << 10));
    new Random(1).nextBytes(firmware);
    try (Peer publisher = Peer.pushed(server.port())) {
      Push.publish(publisher, 1, "f", Message.of(firmware));
      Push.confirm(publisher, 1);
    }
    await().until(() -> server.broker().stats().delivered() == devices.size());
  }

  @ParameterizedTest(name = "TLS: {0}")
  @ValueSource(booleans = {false, true})
  void readersGetItWholeBesideStalledOnes(boolean tls) throws IOException {
    subscribe(tls ? tlsSockets() : SocketFactory.getDefault(), DEVICES);
    broadcast();

    for (int i = 0; i < DEVICES; i += 4) {
      Socket device = devices.get(i);
      expect(device, HEADER);
      send(device, "c0", "");
      byte[] received = device.getInputStream().readNBytes(firmware.length);
      assertThat(Arrays.mismatch(received, firmware)).as("the first wrong byte").isEqualTo(-1);
      expect(device, "d000");
    }
    assertThat(server.gateway().stats().evicted()).isZero();
  }

  @Test
  void stalledReadersAreClosedAndGiveUpTheirSessionsWhenTheyReconnect() throws IOException {
    subscribe(SocketFactory.getDefault(), 6);
    broadcast();

    for (int i = 0; i < devices.size(); i++) {
      MqttPeer.five(server.port(), "d" + i).disconnect();
    }
    await().until(() -> server.gateway().stats().connections() == 0);
  }

  @Test
  void closingATlsConnectionCompletesTheMessageUnderWay() throws IOException {
    subscribe(tlsSockets(), 4);
    broadcast();

    for (Socket device : devices) {
      send(device, "e0", "");
      expect(device, HEADER);
      byte[] received = device.getInputStream().readAllBytes();
      assertThat(Arrays.mismatch(received, firmware)).as("the first wrong byte").isEqualTo(-1);
    }
  }

  @Test
  void aWebSocketStillGetsEachPacketInOneFrame() throws IOException {
    subscribe(SocketFactory.getDefault(), 3);
    broadcast();

    try (WebSocketPeer page = WebSocketPeer.open(server.port(), "/mqtt", "mqtt");
        MqttPeer publisher = MqttPeer.five(server.port(), "publisher")) {
      assertThat(page.bytes("100d00044d51545404020000000178").next()).isEqualTo("20020000");
      assertThat(page.bytes("8206000100017700").next()).isEqualTo("9003000100");
      publisher.publish("w", "x".repeat(65_533));
      assertThat(page.next()).isEqualTo("30808004000177" + "78".repeat(65_533));
    }
  }
}
