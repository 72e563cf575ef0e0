package io.blipmq.system;

import static io.blipmq.system.LinkedBroker.LONG;
import static io.blipmq.system.LinkedBroker.await;
import static io.blipmq.system.LinkedBroker.expect;
import static io.blipmq.system.LinkedBroker.follow;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.DeadLetterSelection;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.RetainedSource;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A bridge reports what it cannot carry, and a program can wait for the rest. */
@Tag("slow")
final class BridgeLossSystemTest {
  private final LinkedBroker hub =
      LinkedBroker.inMemory(
          BrokerSettings.defaults().withServerSetting("server.max_message_size_bytes", "1024"));
  private final BlipMQ local = BlipMQ.open();
  private final BridgeOptions options = hub.bridge(List.of("up/#"), List.of("down/#"));

  BridgeLossSystemTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    local.close();
    hub.close();
  }

  private Bridge connected(BlipMQ broker) {
    Bridge bridge = Bridge.start(broker, options);
    await().until(() -> bridge.stats().connected());
    return bridge;
  }

  private BridgeOptions outgoing(boolean mqtt) {
    return new BridgeOptions(
        "b",
        mqtt ? Remote.Mqtt.at("127.0.0.1", hub.link.port()) : options.remote(),
        options.out(),
        List.of());
  }

  private static void letPass(long millis) {
    long end = System.currentTimeMillis() + millis;
    await().until(() -> System.currentTimeMillis() > end);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMessageThatExpiresInAnOutageNeverCrosses(boolean alreadySent) throws Exception {
    local
        .topics()
        .create("up/door", TopicOptions.defaults().withDefaultTtl(Duration.ofMillis(200)));
    var got = follow(hub.broker, "up/#");
    try (Bridge bridge = connected(local)) {
      if (alreadySent) {
        hub.link.goSilent();
      } else {
        hub.cutOff(bridge);
      }
      local
          .topic("up/door")
          .publishBatch(
              List.of(
                  Message.builder("own TTL").ttlMillis(100).build(),
                  Message.of("default TTL"),
                  Message.builder("slow clock").ttl(Duration.ofHours(1)).createdMillis(1).build()))
          .join();
      await()
          .until(() -> {
            var group = local.topics().describe("up/door").subscriptions().getFirst();
            return group.delivered() + group.expired() == 3;
          });
      letPass(500);
      hub.cutOff(bridge);
      hub.link.heal();
      expect(got, "slow clock");
      assertThat(local.admin().deadLetters("", 1)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMessageThatExpiresBeforeAFullTopicNeverCrosses(boolean mqtt) throws Exception {
    hub.broker
        .topics()
        .create(
            "up/full",
            TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.FAIL));
    hub.publish("up/full", Message.builder("filler"));
    try (Bridge bridge = Bridge.start(local, outgoing(mqtt))) {
      await().until(() -> bridge.stats().connected());
      local.topic("up/full").publish(Message.builder("brief").ttlMillis(200).build());
      await().until(() -> local.topics().describe("up/full").subscriptions().getFirst().lag() == 0);
      var got = follow(hub.broker, "up/#");
      local.topic("up/full").publish("next");
      expect(got, "next");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAReplacedBrokerHasItsStoredMessagesFetched(boolean replaced) throws Exception {
    var got = follow(local, "down/#");
    try (Bridge bridge = connected(local)) {
      hub.publish("down/a", Message.builder("crossed").retained());
      long nextYear = System.currentTimeMillis() + Duration.ofDays(365).toMillis();
      expect(got, "crossed");
      if (replaced) {
        hub.publish("down/a", Message.builder("fast clock").createdMillis(nextYear));
        expect(got, "fast clock");
      }
      hub.cutOff(bridge);
      assertThat(bridge.warnings()).isEmpty();
      if (replaced) {
        hub.restart();
      } else {
        hub.broker.topics().deleteGroup("down/#", "bridge-b");
      }
      letPass(1);
      hub.publish("down/a", Message.builder("stored"));
      hub.link.heal();
      // Outgoing messages wait until the bridge has subscribed again.
      local.topic("up/a").publish("back");
      assertThat(bridge.flush(LONG)).isTrue();
      hub.publish("down/a", Message.builder("slow clock").createdMillis(1));
      expect(got, replaced ? new String[] {"stored", "slow clock"} : new String[] {"slow clock"});
      assertThat(bridge.warnings()).containsOnlyKeys("group-lost");
      assertThat(((RetainedSource<?>) local.admin()).retained("#", "", 9)).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @SuppressWarnings("unchecked") // a broker's tables hold messages
  void aSharedNameIsReportedOnBothSides(boolean cloned) throws Exception {
    try (BlipMQ twin = BlipMQ.open();
        Bridge one = connected(local)) {
      if (cloned) {
        ((BrokerTables<Message>) local)
            .entries(BrokerTables.BRIDGES)
            .forEach(
                (key, note) -> ((BrokerTables<Message>) twin).put(BrokerTables.BRIDGES, key, note));
      }
      try (Bridge other = Bridge.start(twin, options)) {
        await()
            .until(() ->
                Stream.of(one, other)
                    .allMatch(each ->
                        each.warnings().containsKey("name-shared") && each.stats().connected()));
        assertThat(hub.broker.admin().explain().findings())
            .anyMatch(finding -> finding.code().equals("bridge-name-shared"));
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anOutgoingBridgeTellsAReplacementFromARestart(boolean replaced, @TempDir Path folder)
      throws Exception {
    var storage = replaced ? EmbeddedOptions.inMemory() : EmbeddedOptions.journaled(folder);
    try (var far = new LinkedBroker(storage, BrokerSettings.defaults());
        Bridge bridge = Bridge.start(local, far.bridge(List.of("up/#"), List.of()))) {
      await().until(() -> bridge.stats().connected());
      far.restart();
      local.topic("up/a").publish("back");
      assertThat(bridge.flush(LONG)).isTrue();
      assertThat(bridge.warnings().containsKey("broker-replaced")).isEqualTo(replaced);
    }
  }

  @Test
  void aFlushKeepsItsTimeoutWhileTheLocalBrokerStalls() throws Exception {
    try (var near = LinkedBroker.inMemory(BrokerSettings.defaults());
        BlipMQ client = BlipMQ.connect(near.address());
        Bridge bridge = Bridge.start(client, outgoing(false))) {
      assertThat(bridge.flush(LONG)).isTrue();
      near.link.goDown();
      try {
        assertThat(bridge.flush(Duration.ZERO)).isFalse();
      } finally {
        near.link.heal();
      }
    }
  }

  @Test
  void aFlushReportsAMessageThatExpiredInTheBacklog() throws Exception {
    connected(local).close();
    local.topic("up/a").publish(Message.builder("brief").ttlMillis(1).build());
    letPass(50);
    try (Bridge bridge = Bridge.start(local, options)) {
      assertThatIllegalStateException()
          .isThrownBy(() -> bridge.flush(LONG))
          .withMessageContaining("has lost messages");
      assertThat(bridge.warnings().get("message-skipped")).contains("up/a expired");
    }
  }

  @Test
  void anMqttBridgeReportsThatItsSessionWasTakenOver() {
    try (BlipMQ twin = BlipMQ.open();
        Bridge one = Bridge.start(local, outgoing(true));
        Bridge other = Bridge.start(twin, outgoing(true))) {
      await()
          .until(() ->
              Stream.of(one, other).allMatch(each -> each.warnings().containsKey("name-shared")));
    }
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void aShortRunSendsEverything(QoS qos) throws Exception {
    try (Bridge bridge = Bridge.start(local, options)) {
      for (int i = 1; i <= 2_050; i++) {
        local.topic("up/" + i % 3).publish(Message.builder("m").qos(qos).build());
        if (i >= 2_000) {
          assertThat(bridge.flush(LONG)).isTrue();
          assertThat(bridge.stats().sent()).isEqualTo(i);
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void aFlushFailsInAnOutageAndOnceAfterARefusal(QoS qos) throws Exception {
    try (Bridge bridge = connected(local)) {
      hub.cutOff(bridge);
      local.topic("up/a").publish(Message.builder("waits").qos(qos).build());
      assertThat(bridge.flush(Duration.ofMillis(50))).isFalse();
      hub.link.heal();
      assertThat(bridge.flush(LONG)).isTrue();
      local.topic("up/a").publish(Message.builder(new byte[2_000]).qos(qos).build());
      assertThatIllegalStateException()
          .isThrownBy(() -> bridge.flush(LONG))
          .withMessageContaining("has lost messages");
      assertThat(bridge.warnings())
          .containsOnlyKeys(qos == QoS.AT_MOST_ONCE ? "message-dropped" : "message-refused");
      assertThat(bridge.flush(LONG)).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aLaterRunSendsTheBacklogOfAnOfflineRun(boolean mqtt, @TempDir Path folder) throws Exception {
    var got = follow(hub.broker, "up/#");
    for (boolean online : List.of(false, true)) {
      hub.link.goDown();
      if (online) {
        hub.link.heal();
      }
      try (BlipMQ till = BlipMQ.open(EmbeddedOptions.journaled(folder));
          Bridge bridge = Bridge.start(till, outgoing(mqtt))) {
        if (!online) {
          till.topic("up/sales").publish("two hats");
        }
        assertThat(bridge.flush(online ? LONG : Duration.ZERO)).isEqualTo(online);
      }
    }
    expect(got, "two hats");
  }

  @Test
  void aFlushReportsTheRefusalOfAnEarlierRunUntilItIsDiscarded(@TempDir Path folder)
      throws Exception {
    try (BlipMQ till = BlipMQ.open(EmbeddedOptions.journaled(folder));
        Bridge _ = Bridge.start(till, options);
        var other = till.subscribe("up/sales", "audit")) {
      till.topic("up/sales").publish(Message.of(new byte[2_000]));
      other.reject(other.receive(), "not the bridge's dead letter");
      await().until(() -> till.admin().deadLetters("", 10).size() == 2);
    }
    try (BlipMQ till = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      try (Bridge bridge = Bridge.start(till, options)) {
        assertThatIllegalStateException()
            .isThrownBy(() -> bridge.flush(LONG))
            .withMessageContaining("has lost messages");
        assertThat(bridge.warnings().get("message-refused")).contains("up/sales");
        assertThat(bridge.flush(LONG)).isTrue();
      }
      till.admin()
          .discardDeadLetters("up/sales", "bridge-" + options.name(), DeadLetterSelection.all());
      try (Bridge bridge = Bridge.start(till, options)) {
        assertThat(bridge.flush(LONG)).isTrue();
        assertThat(bridge.warnings()).doesNotContainKey("message-refused");
      }
    }
  }

  @Test
  void aFlushReportsAMessageThatRetentionDropped() throws Exception {
    local
        .topics()
        .create(
            "up/a",
            TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.EVICT_OLDEST));
    connected(local).close();
    local.topic("up/a").publish("dropped");
    local.topic("up/a").publish("kept");
    var got = follow(hub.broker, "up/#");
    try (Bridge bridge = Bridge.start(local, options)) {
      assertThatIllegalStateException()
          .isThrownBy(() -> bridge.flush(LONG))
          .withMessageContaining("has lost messages");
      assertThat(bridge.warnings().get("message-skipped")).contains("up/a", "so far: 1");
      expect(got, "kept");
    }
  }

  @ParameterizedTest
  @CsvSource({"up, 1, false", "up, 4, false", "up, 4, true", "down, 1, false", "down, 4, false"})
  void theNewestValueOfABacklogWinsAcrossKeysAndPartitions(String way, int partitions, boolean mqtt)
      throws Exception {
    try (var near = LinkedBroker.inMemory(BrokerSettings.defaults())) {
      LinkedBroker from = way.equals("up") ? near : hub;
      LinkedBroker to = way.equals("up") ? hub : near;
      BridgeOptions how = mqtt ? outgoing(true) : options;
      try (Bridge first = Bridge.start(near.broker, how)) {
        await().until(() -> first.stats().connected());
      }
      for (int t = 0; t < 8; t++) {
        String topic = way + "/" + t;
        from.broker.topics().create(topic, TopicOptions.defaults().withPartitions(partitions));
        for (int i = 0; i < 20; i++) {
          String text = i == 19 && t == 0 ? "" : "v" + i;
          from.publish(topic, Message.builder(text).key("k" + (i + t) % 7).retained());
        }
      }
      try (Bridge bridge = Bridge.start(near.broker, how)) {
        await().until(() -> bridge.stats().sent() + bridge.stats().received() >= 160);
        assertThat(to.values()).hasSize(7).isEqualTo(from.values());
      }
    }
  }

  @Test
  void aNewBridgeCopiesAValueThatWasCreatedLongBeforeItsReceipt() throws Exception {
    local
        .topic("up/a")
        .publish(
            Message.builder("on")
                .retained()
                .ttlFromReceipt()
                .createdMillis(1)
                .ttl(Duration.ofHours(1))
                .build());
    try (Bridge bridge = connected(local)) {
      assertThat(bridge.flush(LONG)).isTrue();
      assertThat(hub.values()).containsEntry("up/a", "on");
    }
  }
}
