package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import io.blipmq.server.BlipServer;
import io.blipmq.server.config.ServerConfig;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new bridge's copy of the retained values keeps the order of each topic. */
final class RetainedOrderIT {
  private static final Duration LONG = Duration.ofSeconds(20);

  @TempDir private Path folder;
  private BlipServer server;
  private BlipMQ far;

  @BeforeEach
  void start() throws Exception {
    var options = Map.of("server.port", "0", "metrics.port", "0", "wal.enabled", "false");
    server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
    far = BlipMQ.connect("127.0.0.1:" + server.port());
  }

  @AfterEach
  void stop() throws Exception {
    far.close();
    server.close();
  }

  private BlipMQ openNear() {
    return BlipMQ.open(EmbeddedOptions.journaled(folder));
  }

  private static BridgeOptions options(String kind, int port, List<String> out, List<String> in) {
    Remote remote =
        kind.equals("mqtt")
            ? Remote.Mqtt.at("127.0.0.1", port)
            : new Remote.Blip(ConnectOptions.to("127.0.0.1:" + port));
    return new BridgeOptions("b", remote, out, in);
  }

  /** Starts a bridge to an address that never answers, and closes it. */
  private static void startOffline(BlipMQ near, String kind, List<String> out, List<String> in)
      throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Bridge.start(near, options(kind, silent.getLocalPort(), out, in)).close();
    }
  }

  private static void retain(BlipMQ broker, String topic, String... texts) throws Exception {
    for (String text : texts) {
      broker.topic(topic).publish(Message.builder(text).retained().build());
    }
  }

  private static String retained(BlipMQ broker, String topic) {
    var values = ((RetainedSource<?>) broker.admin()).retained(topic, "", 1);
    return values.isEmpty() ? "" : ((Message) values.getFirst().getValue()).text();
  }

  private static List<String> readUntil(Consumer consumer, String last) throws Exception {
    List<String> texts = new ArrayList<>();
    while (!texts.contains(last)) {
      Delivery next = consumer.receive(LONG).orElseThrow();
      texts.add(next.text());
    }
    return texts;
  }

  /** Gives one topic a backlog of retained messages, and another a backlog behind its value. */
  private static void publishBacklogs(BlipMQ source) throws Exception {
    retain(source, "t/readings", "1", "2", "3");
    source.publish("t/readings", "end");
    source.publish("t/settings", "end");
  }

  @ParameterizedTest
  @ValueSource(strings = {"blip", "mqtt"})
  void anOutgoingValueDoesNotPassTheBacklog(String kind) throws Exception {
    try (BlipMQ near = openNear()) {
      retain(near, "t/settings", "old");
      startOffline(near, kind, List.of("t/#"), List.of());
      publishBacklogs(near);
    }
    try (BlipMQ near = openNear();
        Consumer readings = far.subscribe("t/readings", SubscribeOptions.unnamed());
        Consumer settings = far.subscribe("t/settings", SubscribeOptions.unnamed());
        Bridge _ = Bridge.start(near, options(kind, server.port(), List.of("t/#"), List.of()))) {
      assertThat(readUntil(readings, "end")).containsExactly("1", "2", "3", "end");
      assertThat(readUntil(settings, "end")).containsExactly("old", "end");
      assertThat(retained(far, "t/readings")).isEqualTo("3");
    }
  }

  @Test
  void anIncomingValueDoesNotPassTheBacklog() throws Exception {
    retain(far, "t/settings", "old");
    // The group is there, as after a connection that was cut before the copy.
    far.subscribe("t/#", SubscribeOptions.group("bridge-b").from(new StartPosition.Latest()))
        .close();
    publishBacklogs(far);
    try (BlipMQ near = BlipMQ.open();
        Consumer readings = near.subscribe("t/readings", SubscribeOptions.unnamed());
        Consumer settings = near.subscribe("t/settings", SubscribeOptions.unnamed());
        Bridge _ = Bridge.start(near, options("blip", server.port(), List.of(), List.of("t/#")))) {
      assertThat(readUntil(readings, "end")).containsExactly("1", "2", "3", "end");
      assertThat(readUntil(settings, "end")).containsExactly("old", "end");
      assertThat(retained(near, "t/readings")).isEqualTo("3");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"blip", "mqtt"})
  void aLocalValueInTheBacklogWinsOnBothSides(String kind) throws Exception {
    List<String> both = List.of("t/#");
    retain(far, "t/lamp", "far");
    try (BlipMQ near = BlipMQ.open()) {
      startOffline(near, kind, both, both);
      retain(near, "t/lamp", "1", "2");
      near.publish("t/lamp", "end");
      try (Consumer there = far.subscribe("t/lamp", SubscribeOptions.unnamed());
          Bridge _ = Bridge.start(near, options(kind, server.port(), both, both))) {
        assertThat(readUntil(there, "end")).containsExactly("1", "2", "end");
        retain(far, "t/other", "later");
        await().atMost(LONG).until(() -> retained(near, "t/other").equals("later"));
        assertThat(List.of(retained(near, "t/lamp"), retained(far, "t/lamp"))).containsOnly("2");

        retain(far, "t/lamp", "next");
        await().atMost(LONG).until(() -> retained(near, "t/lamp").equals("next"));
      }
    }
  }
}
