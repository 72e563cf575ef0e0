package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TlsOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.testkit.daemon.Ports;
import io.blipmq.testkit.tls.CertificateFiles;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A bridge to a real mosquitto. */
@Tag("slow")
final class MosquittoIT {
  private static final Duration LONG = Duration.ofSeconds(50);
  private static final MqttOptions V3 =
      MqttOptions.defaults().withVersion(MqttOptions.Version.V3_1_1);

  private final int port = Ports.reserve();

  @TempDir private Path folder;

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(10)).atMost(LONG).until(condition);
  }

  private static BridgeOptions both(Remote remote) {
    return new BridgeOptions("b", remote, List.of("t/#"), List.of("t/#"));
  }

  private static void retain(BlipMQ local, String topic, String text) throws InterruptedException {
    local.topic(topic).publish(Message.builder(text).header("blip-retain", "1").build());
  }

  private static Map<String, String> retained(BlipMQ local) {
    return ((BrokerTables<?>) local)
        .entries(BrokerTables.RETAINED).entrySet().stream()
            .collect(
                Collectors.toMap(Map.Entry::getKey, each -> ((Message) each.getValue()).text()));
  }

  @ParameterizedTest
  @CsvSource({"V5, false", "V5, true", "V3_1_1, false", "V3_1_1, true"})
  void retainedStateCrossesBothWaysWithoutAnEcho(MqttOptions.Version version, boolean webSocket)
      throws Exception {
    try (Mosquitto far = Mosquitto.start(folder, port, "");
        BlipMQ local = BlipMQ.open()) {
      // Of each size that a WebSocket frame can announce.
      String medium = "m".repeat(200);
      String large = "l".repeat(70_000);
      far.retain("t/far", large);
      retain(local, "t/near", large);
      MqttOptions mqtt = MqttOptions.defaults().withVersion(version).withClientId("shop 7");
      Remote remote = Remote.Mqtt.at("127.0.0.1", webSocket ? far.webSocketPort() : port);
      try (Bridge bridge =
          Bridge.start(local, both(remote), webSocket ? mqtt.withWebSocket("/mqtt") : mqtt)) {
        until(() -> bridge.stats().connected());
        retain(local, "t/near-later", medium);
        until(() -> bridge.stats().sent() == 2);
        assertThat(far.read("t/near")).isEqualTo("1 " + large);
        assertThat(far.read("t/near-later")).isEqualTo("1 " + medium);

        far.retain("t/far-later", medium);
        until(() -> retained(local).keySet().containsAll(List.of("t/far", "t/far-later")));
        assertThat(retained(local))
            .containsEntry("t/far", large)
            .containsEntry("t/far-later", medium);
        far.retain("t/far", "");
        until(() -> !retained(local).containsKey("t/far"));
        assertThat(local.topics().describe("t/near-later").published()).isOne();
        assertThat(bridge.warnings()).isEmpty();
      }
      assertThat(Files.readString(folder.resolve("mosquitto.log"))).contains("as shop 7");
    }
  }

  @Test
  void aRestartKeepsNewerRetainedValuesAndNoticesALostSession() throws Exception {
    EmbeddedOptions journal = EmbeddedOptions.journaled(folder.resolve("journal"));
    BridgeOptions options = both(Remote.Mqtt.at("127.0.0.1", port));
    try (Mosquitto far = Mosquitto.start(folder, port, "")) {
      try (BlipMQ local = BlipMQ.open(journal)) {
        for (int i = 0; i < 300; i++) {
          var _ =
              local
                  .topic("t/" + i)
                  .publishAsync(Message.builder("old").header("blip-retain", "1").build());
        }
        retain(local, "t/lamp", "old");
        try (Bridge bridge = Bridge.start(local, options)) {
          until(() -> bridge.stats().sent() == 301);
          // The subscription is there once something has come in.
          far.retain("t/hello", "1");
          until(() -> retained(local).containsKey("t/hello"));
        }
      }
      far.retain("t/lamp", "new");
      try (BlipMQ local = BlipMQ.open(journal);
          Bridge bridge = Bridge.start(local, options)) {
        until(() -> bridge.stats().connected() && "new".equals(retained(local).get("t/lamp")));
        assertThat(far.read("t/lamp")).isEqualTo("1 new");
        assertThat(bridge.stats().sent()).isZero();
        assertThat(bridge.sessionsLost()).isZero();
      }
    }
    try (Mosquitto _ = Mosquitto.start(folder, port, "");
        BlipMQ local = BlipMQ.open(journal);
        Bridge bridge = Bridge.start(local, options)) {
      until(() -> bridge.stats().connected());
      assertThat(bridge.sessionsLost()).isOne();
      assertThat(bridge.warnings()).containsOnlyKeys("session-lost");
    }
  }

  @Test
  void aMessageIsGivenUpAfterFiveConnectionsThatEndedWithoutAReason() throws Exception {
    Remote.Mqtt remote = Remote.Mqtt.at("127.0.0.1", port);
    BridgeOptions options = both(remote);
    CompletableFuture<String> refused = new CompletableFuture<>();
    Incoming large =
        new Incoming("t/a", Message.of("x".repeat(2_000)), 1, () -> {}, refused::complete);
    try (Mosquitto _ = Mosquitto.start(folder, port, "max_packet_size 1000");
        BlipMQ local = BlipMQ.open()) {
      var session =
          new MqttSession(remote, V3, options, new BridgeState(local, options), new Warnings("b"));
      for (int i = 0; i < 5; i++) {
        assertThat(refused).isNotDone();
        CompletableFuture<String> ended = new CompletableFuture<>();
        try (MqttConnection connection = session.connect(_ -> {}, ended)) {
          connection.sink().send(large);
          assertThat(ended.join()).contains("a message on t/a");
        }
      }
      assertThat(refused.getNow("")).contains("closed the connection");
    }
  }

  /** Mosquitto closes the connection when it has read the size, so the rest is never sent. */
  @Test
  void aLargeMessageIsGivenUpIfTheBrokerClosesAtItsHeader() throws Exception {
    Remote.Mqtt remote = Remote.Mqtt.at("127.0.0.1", port);
    BridgeOptions options = both(remote);
    CompletableFuture<String> refused = new CompletableFuture<>();
    Incoming large =
        new Incoming("t/a", Message.of("x".repeat(500_000)), 1, () -> {}, refused::complete);
    try (Mosquitto _ = Mosquitto.start(folder, port, "max_packet_size 1000");
        BlipMQ local = BlipMQ.open()) {
      var session =
          new MqttSession(remote, V3, options, new BridgeState(local, options), new Warnings("b"));
      int connections = 0;
      for (; !refused.isDone(); connections++) {
        CompletableFuture<String> ended = new CompletableFuture<>();
        try (MqttConnection connection = session.connect(_ -> {}, ended)) {
          connection.sink().send(large);
          assertThat(ended.join()).contains("a message on t/a");
        }
      }
      assertThat(connections).isGreaterThan(5);
    }
  }

  /** The same through a bridge, which waits between its connections. */
  @Test
  @Tag("campaign")
  void aMessageForWhichTheBrokerSilentlyClosesTheConnectionBecomesADeadLetter() throws Exception {
    try (Mosquitto far = Mosquitto.start(folder, port, "max_packet_size 1000");
        BlipMQ local = BlipMQ.open();
        Bridge bridge = Bridge.start(local, both(Remote.Mqtt.at("127.0.0.1", port)), V3);
        Consumer dead = local.subscribe("$dlq/t/a/bridge-b", SubscribeOptions.group("reader"))) {
      until(() -> bridge.stats().connected());
      local.topic("t/a").publish("x".repeat(2_000));
      retain(local, "t/a", "behind it");
      until(() -> bridge.stats().failure().orElse("").contains("a message on t/a"));
      Delivery letter = dead.receive(LONG).orElseThrow();
      assertThat(letter.size()).isEqualTo(2_000);
      assertThat(far.read("t/a")).endsWith("behind it");
    }
  }

  @Test
  void theNextConnectionUsesRenewedFiles() throws Exception {
    CertificateFiles real = CertificateFiles.make(folder, "mqtt.example", "EC");
    Path trusted = CertificateFiles.make(folder, "other.example", "EC").certificate();
    String tls = "certfile " + real.certificate() + "\nkeyfile " + real.key();
    Remote remote =
        Remote.Mqtt.at("127.0.0.1", port).withTls(TlsOptions.defaults().withTrust(trusted));
    try (Mosquitto _ = Mosquitto.start(folder, port, tls);
        BlipMQ local = BlipMQ.open();
        Bridge bridge =
            Bridge.start(local, both(remote), MqttOptions.defaults().withAlpn("mqtt"))) {
      until(() -> bridge.stats().failure().isPresent());
      Files.write(trusted, Files.readAllBytes(real.certificate()));
      until(() -> bridge.stats().connected());
    }
  }

  @ParameterizedTest
  @CsvSource({"V5", "V3_1_1"})
  void aSharedSubscriptionDeliversUnderThePlainTopic(MqttOptions.Version version) throws Exception {
    Remote remote = Remote.Mqtt.at("127.0.0.1", port);
    BridgeOptions options = new BridgeOptions("b", remote, List.of(), List.of("$share/g/jobs/#"));
    try (Mosquitto far = Mosquitto.start(folder, port, "");
        BlipMQ local = BlipMQ.open();
        Consumer reader = local.subscribe("jobs/#", SubscribeOptions.group("reader"));
        Bridge bridge = Bridge.start(local, options, MqttOptions.defaults().withVersion(version))) {
      until(() -> bridge.stats().connected());
      far.publish("jobs/a", "job");
      assertThat(reader.receive(LONG).orElseThrow().topic()).isEqualTo("jobs/a");
      assertThat(bridge.warnings()).isEmpty();
    }
  }
}
