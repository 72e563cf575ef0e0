package io.blipmq.cli;

import static io.blipmq.cli.RelayedBroker.LONG;
import static io.blipmq.cli.RelayedBroker.await;
import static io.blipmq.cli.RelayedBroker.follow;
import static io.blipmq.cli.RelayedBroker.retain;
import static io.blipmq.cli.RelayedBroker.retained;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.BridgeStats;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A mirror between two brokers in this process. */
final class MirrorIT {
  private final RelayedBroker source = new RelayedBroker();
  private final BlipMQ edge = BlipMQ.open();
  private final BridgeOptions options = source.bridge(List.of(), List.of("a/#", "b"));

  MirrorIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    edge.close();
    source.close();
  }

  private static Bridge ready(BlipMQ local, BridgeOptions options) {
    Bridge bridge = Bridge.mirror(local, options);
    await().until(() -> bridge.isReady() && bridge.stats().connected());
    return bridge;
  }

  @Test
  void isReadyOnceItHasTheSourcesValues() throws Exception {
    for (String topic : List.of("a/stale", "a/changed", "own")) {
      retain(edge, topic, "old");
    }
    retain(source.broker, "a/changed", "new");
    var got = follow(edge, "b");
    source.cut();
    try (Bridge bridge = Bridge.mirror(edge, options)) {
      await().until(() -> got.contains("gap"));
      assertThat(bridge.isReady()).isFalse();
      var later = follow(edge, "b");
      source.heal();
      await().until(bridge::isReady);
      assertThat(retained(edge)).isEqualTo(Map.of("a/changed", "new", "own", "old"));
      assertThat(bridge.stats()).isEqualTo(new BridgeStats(true, 0, 1, 0, Optional.empty()));
      assertThat(bridge.warnings()).isEmpty();
      await().until(() -> later.contains("gap"));
    }
  }

  @Test
  void keepsTheOrderAcrossTopicsAndLeavesNothingAtTheSource() throws Exception {
    try (Bridge bridge = ready(edge, options)) {
      var got = follow(edge, "#");
      List<String> texts = IntStream.range(0, 30).mapToObj(Integer::toString).toList();
      for (int i = 0; i < texts.size(); i++) {
        var message = Message.builder(texts.get(i)).qos(QoS.of(i % 2));
        source.broker.publish(i % 3 == 0 ? "b" : "a/1", message.build());
      }
      await().until(() -> got.size() >= 30 && bridge.stats().received() == 30);
      assertThat(got).isEqualTo(texts);
      await().until(() -> subscriptions().getFirst().inFlight() == 0);
    }
    await().until(() -> subscriptions().isEmpty());
  }

  @Test
  void mirrorsTheNamesOfAPatternTopicIntoAnother() throws Exception {
    source.broker.topics().create("#", TopicOptions.defaults());
    edge.topics().create("a/+", TopicOptions.defaults());
    retain(source.broker, "a/state", "on");
    retain(source.broker, "private", "stays");
    try (Bridge _ = ready(edge, options)) {
      var got = follow(edge, "a/1");
      source.broker.publish("a/2", "other");
      source.broker.publish("a/1", "own");
      await().until(() -> got.contains("own"));
      assertThat(got).containsExactly("own");
      assertThat(retained(edge)).isEqualTo(Map.of("a/state", "on"));
    }
  }

  private List<SubscriptionStats> subscriptions() {
    return source.broker.topics().describe("b").subscriptions();
  }

  @Test
  void aReplacedSourceIsAGapAndResetsTheValues() throws Exception {
    retain(source.broker, "a/lost", "old");
    try (Bridge bridge = ready(edge, options)) {
      var got = follow(edge, "b");
      source.replace();
      await().until(() -> !bridge.stats().connected());
      retain(source.broker, "a/new", "new");
      source.heal();
      await().until(() -> retained(edge).equals(Map.of("a/new", "new")) && got.contains("gap"));
      assertThat(bridge.warnings()).containsKey("gap");
    }
  }

  @Test
  void subscribesAgainAfterTheSourceDeletesItsTopic() throws Exception {
    source.broker.publish("b", "earlier");
    try (Bridge bridge = ready(edge, source.bridge(List.of(), List.of("b")))) {
      var got = follow(edge, "b");
      source.broker.topics().delete("b");
      await().until(() -> bridge.warnings().getOrDefault("gap", "").contains("had ended"));
      source.broker.publish("b", "later");
      await().until(() -> got.contains("later"));
      assertThat(got).endsWith("gap", "later");
    }
  }

  @Test
  void aMessageEndsTheLag() throws Exception {
    try (Bridge bridge = ready(edge, options)) {
      long start = System.nanoTime();
      long ahead = System.currentTimeMillis() + 3_600_000;
      source.broker.publish("b", Message.builder("m").createdMillis(ahead).build());
      awaitReached(bridge, start);
    }
  }

  @Test
  @Tag("slow")
  void anIdleSourceCausesNoLag() {
    try (Bridge bridge = ready(edge, options)) {
      awaitReached(bridge, System.nanoTime() + 1_000_000_000);
    }
  }

  private static void awaitReached(Bridge bridge, long nanos) {
    await().until(() -> System.nanoTime() - nanos > bridge.lag().orElseThrow().toNanos());
  }

  @Test
  void sendsItsOutTopicsAndRefusesPublishesToMirroredOnes() throws Exception {
    try (RelayedBroker near = new RelayedBroker();
        BlipMQ client = BlipMQ.connect(near.address());
        Bridge bridge = ready(near.broker, source.bridge(List.of("up"), List.of("b")))) {
      retain(client, "up", "click");
      assertThat(bridge.flush(LONG)).isTrue();
      assertThat(retained(source.broker)).containsEntry("up", "click");
      assertThat(bridge.warnings()).isEmpty();
      assertThatThrownBy(() -> client.publish("b", "would stay local"))
          .isInstanceOf(BlipException.NotPermitted.class)
          .hasMessageContaining("publish to its source");
      assertThatThrownBy(() -> Bridge.mirror(client, options))
          .hasMessageContaining("in its broker's process");
      assertThatThrownBy(() -> Bridge.mirror(edge, source.bridge(List.of("b"), List.of("b"))))
          .hasMessageContaining("cannot send");
    }
  }

  @Test
  void reportsTheGroupsThatItHadAsABridge() {
    try (Bridge bridge = Bridge.start(edge, options)) {
      await().until(() -> bridge.stats().connected());
    }
    try (Bridge bridge = ready(edge, options)) {
      await().until(() -> bridge.warnings().containsKey("remote-group-unused"));
    }
  }
}
