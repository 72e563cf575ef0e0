package io.blipmq.system;

import static io.blipmq.system.LinkedBroker.LONG;
import static io.blipmq.system.LinkedBroker.await;
import static io.blipmq.system.LinkedBroker.expect;
import static io.blipmq.system.LinkedBroker.follow;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The promises of a mirror, between real brokers. */
@Tag("slow")
final class MirrorSystemTest {
  private final LinkedBroker source = LinkedBroker.inMemory(BrokerSettings.defaults());
  private final LinkedBroker edge =
      LinkedBroker.inMemory(
          BrokerSettings.defaults().withServerSetting("server.max_message_size_bytes", "1024"));
  private final BridgeOptions options = source.bridge(List.of("up"), List.of("a/#", "b/#", "+/1"));

  MirrorSystemTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    edge.close();
    source.close();
  }

  private Bridge mirror(BlipMQ local) {
    Bridge bridge = Bridge.mirror(local, options);
    await().until(bridge::isReady);
    return bridge;
  }

  private static Message.Builder value(String text) {
    return Message.builder(text).retained().qos(QoS.AT_MOST_ONCE);
  }

  private void expectValues(Map<String, String> values) {
    await().untilAsserted(() -> assertThat(edge.values()).isEqualTo(values));
  }

  @Test
  void twoEdgesGetEverythingInOrderThroughACut(@TempDir Path folder) throws Exception {
    try (BlipMQ twin = BlipMQ.open(EmbeddedOptions.journaled(folder));
        Bridge one = mirror(edge.broker);
        Bridge _ = mirror(twin)) {
      var got = List.of(follow(edge.broker, "+/+"), follow(twin, "+/+"));
      String[] texts = IntStream.range(0, 3_000).mapToObj(Integer::toString).toArray(String[]::new);
      for (int i = 0; i < texts.length; i++) {
        if (i == 1_000) {
          source.cutOff(one);
        }
        Message.Builder message = i % 11 == 0 ? value(texts[i]) : Message.builder(texts[i]);
        source.publish(
            (i % 2 == 0 ? "a/" : "b/") + i % 5, message.key("k" + i % 7).qos(QoS.of(i % 3 % 2)));
      }
      source.link.heal();
      got.forEach(each -> expect(each, texts));
      edge.publish("up", Message.builder("click"));
      assertThat(one.flush(LONG)).isTrue();
      assertThat(one.warnings()).isEmpty();
    }
    await().until(() -> source.broker.topics().describe("a/1").subscriptions().isEmpty());
  }

  @Test
  void aLossReachesPresentAndAbsentSubscribersOfAnUnseenTopic() throws Exception {
    try (Bridge bridge = mirror(edge.broker);
        BlipMQ client = BlipMQ.connect(edge.address())) {
      var present = follow(edge.broker, "+/new");
      var absent = follow(client, "a/#");
      var unrelated = follow(client, "local");
      edge.link.goDown();
      source.cutOff(bridge);
      source.publish("a/new", Message.builder("purged"));
      source.broker.admin().purge("a/new");
      source.link.heal();
      expect(present, "gap");
      source.publish("a/new", Message.builder("later"));
      expect(present, "later");
      edge.publish("local", Message.builder("own"));
      edge.link.heal();
      expect(absent, "gap", "later");
      expect(unrelated, "own");
      assertThat(bridge.warnings()).containsOnlyKeys("gap");
    }
  }

  @Test
  void theValuesFollowAClearAnExpiryAndAReplacedSource() throws Exception {
    edge.publish("a/stale", value("stale"));
    edge.publish("local", value("own"));
    for (String topic : List.of("a/cleared", "a/expired", "b/changed", "b/lost")) {
      source.publish(topic, value("old").qos(QoS.AT_LEAST_ONCE).dedupId("once"));
    }
    try (Bridge bridge = mirror(edge.broker)) {
      assertThat(edge.values()).hasSize(5).doesNotContainKey("a/stale");
      var got = follow(edge.broker, "#");
      assertThat(source.status("DELETE", "/api/v1/retained/a%2Fcleared")).isLessThan(300);
      await().until(() -> !edge.values().containsKey("a/cleared"));

      source.cutOff(bridge);
      source.publish("a/expired", value("brief").ttlMillis(1));
      await().until(() -> !source.values().containsKey("a/expired"));
      source.link.heal();
      expectValues(Map.of("b/changed", "old", "b/lost", "old", "local", "own"));
      await().until(() -> !got.isEmpty());

      source.cutOff(bridge);
      source.restart();
      source.publish("b/changed", value("new").qos(QoS.AT_LEAST_ONCE).dedupId("once"));
      source.link.heal();
      expectValues(Map.of("b/changed", "new", "local", "own"));
      await().until(() -> got.contains("new"));
      assertThat(got).endsWith("gap", "new").containsOnly("gap", "new");
    }
  }

  @Test
  void aSourceThatIsRestoredFromABackupIsAGapAndResetsTheValues(@TempDir Path folder)
      throws Exception {
    var storage = EmbeddedOptions.journaled(folder.resolve("live"));
    try (var hub = new LinkedBroker(storage, BrokerSettings.defaults());
        Bridge bridge = Bridge.mirror(edge.broker, hub.bridge(List.of(), List.of("a/#")))) {
      await().until(bridge::isReady);
      var got = follow(edge.broker, "a/#");
      hub.publish("a/flag", Message.builder("saved").retained());
      hub.broker.admin().backup(folder.resolve("backup"));
      hub.publish("a/flag", Message.builder("changed").retained());
      hub.publish("a/added", Message.builder("added").retained());
      expect(got, "saved", "changed", "added");
      hub.cutOff(bridge);
      hub.restart(EmbeddedOptions.journaled(folder.resolve("backup")));
      hub.publish("a/flag", Message.builder("reused offset"));
      hub.link.heal();
      expectValues(Map.of("a/flag", "saved"));
      await().untilAsserted(() -> assertThat(got).contains("saved", "reused offset"));
      assertThat(got).startsWith("gap").containsOnlyOnce("reused offset");
    }
  }

  @Test
  void aRefusedMessageIsAGapForItsTopicAndLeavesNoOldValue() throws Exception {
    source.publish("a/big", value("old"));
    try (Bridge bridge = mirror(edge.broker)) {
      var got = follow(edge.broker, "a/#");
      var others = follow(edge.broker, "a/small");
      source.publish("a/big", value("x".repeat(2_000)));
      source.publish("a/small", Message.builder("next"));
      expect(got, "gap", "next");
      expect(others, "next");
      assertThat(edge.values()).isEmpty();
      assertThat(bridge.dropped()).isEqualTo(1);
    }
  }

  @Test
  void aValueForAFullTopicArrivesOnceThereIsRoom() throws Exception {
    edge.broker
        .topics()
        .create(
            "a/full",
            TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.FAIL));
    try (Bridge bridge = mirror(edge.broker)) {
      source.publish("a/full", value("old"));
      source.publish("a/full", value("new"));
      await().until(() -> bridge.dropped() == 1);
      edge.broker.admin().purge("a/full");
      expectValues(Map.of("a/full", "new"));
    }
  }

  @Test
  void aCleanRestartOfTheEdgeIsAGapAndReadinessFollowsTheSource(@TempDir Path folder)
      throws Exception {
    String entry = "name=b;in=a/#;mirror=true;url=blip://" + source.address();
    try (var daemon =
            new LinkedBroker(
                EmbeddedOptions.journaled(folder),
                BrokerSettings.defaults().withServerSetting("connectors.bridges", entry));
        BlipMQ client = BlipMQ.connect(daemon.address())) {
      await().until(() -> daemon.status("GET", "/readyz") == 200);
      var got = follow(client, "a/#");
      daemon.link.goDown();
      source.link.goDown();
      daemon.restart();
      source.publish("a/1", Message.builder("missed"));
      assertThat(daemon.status("GET", "/readyz")).isEqualTo(503);
      source.link.heal();
      await().until(() -> daemon.status("GET", "/readyz") == 200);
      source.publish("a/1", Message.builder("later"));
      daemon.link.heal();
      expect(got, "gap", "later");
    }
  }

  @Test
  void aBrokerThatMirrorsItselfStopsTheLoop() throws Exception {
    try (Bridge bridge = mirror(source.broker)) {
      source.publish("a/1", Message.builder("round"));
      await().until(() -> bridge.dropped() == 1);
      assertThat(bridge.warnings().get("message-dropped")).contains("mirror each other");
    }
  }

  @Test
  void theSourceChecksEachPattern() throws Exception {
    var settings =
        BrokerSettings.defaults()
            .withServerSetting("auth.keys", "name=edge;key=edge-key-1234567890;subscribe=a/#");
    try (var guarded = LinkedBroker.inMemory(settings)) {
      var remote =
          new Remote.Blip(ConnectOptions.to(guarded.address()).withApiKey("edge-key-1234567890"));
      try (Bridge bridge =
          Bridge.mirror(
              edge.broker, new BridgeOptions("b", remote, List.of(), List.of("a/#", "b/#")))) {
        await()
            .untilAsserted(() -> assertThat(bridge.stats().failure().orElse("")).contains("b/#"));
        assertThat(bridge.isReady()).isFalse();
      }
    }
  }

  @Test
  void aValueThatFoundNoRoomNeverReplacesItsSuccessor() throws Exception {
    var small = TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.FAIL);
    for (String topic : List.of("a/full", "a/witness")) {
      edge.broker.topics().create(topic, small);
      edge.publish(topic, Message.builder("filler"));
    }
    try (Bridge bridge = mirror(edge.broker)) {
      source.publish("a/full", value("old"));
      source.publish("a/full", value("too large".repeat(200)));
      source.publish("a/witness", value("retried"));
      await().until(() -> bridge.dropped() == 3);
      edge.broker.admin().purge("a/full");
      edge.broker.admin().purge("a/witness");
      await().until(() -> edge.values().containsKey("a/witness"));
      assertThat(edge.broker.topics().describe("a/full").partitions().getFirst().published())
          .isOne();
    }
  }

  @Test
  void aTopicThatTheSourceDeletesIsAGap() throws Exception {
    source.publish("one", Message.builder("earlier"));
    try (Bridge bridge = Bridge.mirror(edge.broker, source.bridge(List.of(), List.of("one")))) {
      await().until(bridge::isReady);
      var got = follow(edge.broker, "one");
      source.broker.topics().delete("one");
      await().until(() -> bridge.warnings().getOrDefault("gap", "").contains("had ended"));
      source.publish("one", Message.builder("later"));
      await().until(() -> got.contains("later"));
      assertThat(got).endsWith("gap", "later");
    }
  }

  @Test
  void aResentDeadLetterLeavesTheEdgesSubscribersWithTheCurrentValue() throws Exception {
    try (Bridge _ = mirror(edge.broker);
        var failing = source.broker.subscribe("a/flag", SubscribeOptions.unnamed())) {
      source.publish("a/flag", Message.builder("old").retained());
      failing.reject(failing.receive(), "failed");
      source.publish("a/flag", Message.builder("new").retained());
      expectValues(Map.of("a/flag", "new"));
      await().until(() -> !source.broker.admin().deadLetters("", 1).isEmpty());
      try (var copy = edge.broker.subscribe("a/#", SubscribeOptions.unnamed().withRemovals())) {
        assertThat(copy.receive().text()).isEqualTo("new");
        source.broker.admin().resendDeadLetters("a/flag", "unnamed", DeadLetterSelection.all());
        assertThat(copy.receive().text()).isEqualTo("old");
        assertThat(copy.receive().text()).isEqualTo("new");
        expectValues(Map.of("a/flag", "new"));
      }
    }
  }

  @Test
  void aClearRemovesAValueThatWasCreatedLongBeforeItsReceipt() throws Exception {
    try (Bridge _ = mirror(edge.broker)) {
      source.publish(
          "a/beat", value("on").ttlFromReceipt().createdMillis(1).ttl(Duration.ofHours(1)));
      expectValues(Map.of("a/beat", "on"));
      assertThat(source.status("DELETE", "/api/v1/retained/a%2Fbeat")).isLessThan(300);
      expectValues(Map.of());
    }
  }

  @Test
  void healthAndFindingsShowDropsAndLocalPublishesAreRefused() throws Exception {
    String entry = "name=b;in=a/#;mirror=true;url=blip://" + source.address();
    try (var daemon =
            LinkedBroker.inMemory(
                BrokerSettings.defaults().withServerSetting("connectors.bridges", entry));
        BlipMQ client = BlipMQ.connect(daemon.address())) {
      await().until(() -> daemon.status("GET", "/readyz") == 200);
      client
          .topics()
          .create(
              "a/full",
              TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.FAIL));
      client.topic("own").publish("not mirrored");
      assertThat(daemon.call("GET", "/healthz").body()).doesNotContain("mirror");

      source.publish("a/full", Message.builder("fits"));
      source.publish("a/full", Message.builder("dropped"));
      await()
          .untilAsserted(() ->
              assertThat(daemon.call("GET", "/healthz").body())
                  .contains("degraded", "\"mirror\":{\"reason\":\"b dropped"));
      assertThat(daemon.status("GET", "/healthz")).isEqualTo(200);
      assertThat(daemon.status("GET", "/readyz")).isEqualTo(200);
      assertThat(daemon.call("GET", "/api/v1/explain").body())
          .contains("bridge-message-dropped", "wal.enabled")
          .doesNotContain("mqtt.max_queued_messages");

      assertThat(daemon.status("POST", "/api/v1/topics/a%2F1/messages")).isEqualTo(403);
    }
  }

  @Test
  void theLagOfACutEndsWithoutAMessage() {
    try (Bridge bridge = mirror(edge.broker)) {
      source.cutOff(bridge);
      await().until(() -> bridge.lag().orElseThrow().toSeconds() >= 2);
      source.link.heal();
      await().until(() -> bridge.lag().orElseThrow().toSeconds() < 2);
    }
  }
}
