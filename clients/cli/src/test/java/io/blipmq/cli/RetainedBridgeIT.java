package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Message;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import io.blipmq.server.BlipServer;
import io.blipmq.server.config.ServerConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A new blip:// bridge and the retained messages that the other broker already has. */
final class RetainedBridgeIT {
  private static final Duration LONG = Duration.ofSeconds(50);

  private static BlipServer start() throws Exception {
    Map<String, String> options =
        Map.of(
            "server.port", "0",
            "metrics.port", "0",
            "wal.enabled", "false",
            "auth.allowed_api_keys", "all",
            "auth.keys", "name=shop;key=some;publish=down/both;subscribe=down/#");
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
  }

  private static ConnectOptions to(BlipServer server, String key) {
    return ConnectOptions.to("127.0.0.1:" + server.port()).withApiKey(key);
  }

  private static void retain(BlipMQ broker, String topic, String text) throws InterruptedException {
    broker.topic(topic).publish(Message.builder(text).header("blip-retain", "1").build());
  }

  /** The first page, with the first ten characters of each payload. */
  private static Map<String, String> retained(BlipMQ broker, String pattern) {
    return ((RetainedSource<?>) broker.admin())
        .retained(pattern, "", 100).stream()
            .collect(
                Collectors.toMap(
                    Map.Entry::getKey,
                    entry -> "%.10s".formatted(((Message) entry.getValue()).text())));
  }

  @Test
  void copiesThemOnceWithAKeyThatMayOnlySubscribe() throws Exception {
    try (BlipServer server = start();
        BlipMQ far = BlipMQ.connect(to(server, "all"));
        BlipMQ near = BlipMQ.open()) {
      // Two of these fill a page, so a short page must not end the copy.
      retain(far, "down/a", "a".repeat(600_000));
      retain(far, "down/b", "b".repeat(600_000));
      retain(far, "down/both", "far");
      retain(far, "down/c", "old");
      retain(far, "secret", "hidden");
      retain(near, "down/both", "near");
      assertThat(retained(far, "down/#")).containsOnlyKeys("down/a", "down/b");

      var options =
          new BridgeOptions(
              "b", new Remote.Blip(to(server, "some")), List.of("down/both"), List.of("down/#"));
      try (Bridge bridge = Bridge.start(near, options)) {
        await().atMost(LONG).until(() -> bridge.stats().connected());
        assertThat(retained(near, "#"))
            .isEqualTo(
                Map.of(
                    "down/a",
                    "a".repeat(10),
                    "down/b",
                    "b".repeat(10),
                    "down/both",
                    "near",
                    "down/c",
                    "old"));
      }

      retain(near, "down/c", "local");
      try (Bridge bridge = Bridge.start(near, options)) {
        await().atMost(LONG).until(() -> bridge.stats().connected());
        assertThat(retained(near, "down/c")).containsEntry("down/c", "local");
      }

      try (BlipMQ restricted = BlipMQ.connect(to(server, "some"))) {
        assertThatThrownBy(() -> retained(restricted, "#"))
            .isInstanceOf(BlipException.NotPermitted.class);
      }
    }
  }
}
