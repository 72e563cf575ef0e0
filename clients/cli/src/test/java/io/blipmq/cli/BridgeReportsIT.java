package io.blipmq.cli;

import static io.blipmq.cli.RelayedBroker.LONG;
import static io.blipmq.cli.RelayedBroker.await;
import static io.blipmq.cli.RelayedBroker.follow;
import static io.blipmq.cli.RelayedBroker.retain;
import static io.blipmq.cli.RelayedBroker.retained;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectionEvent;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.BridgeStats;
import io.blipmq.connectors.bridge.Remote;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** What a bridge tells a program: its flush, counters, warnings and log. */
final class BridgeReportsIT {
  private final RelayedBroker hub = new RelayedBroker();
  private final BlipMQ local = BlipMQ.open();
  private final BridgeOptions options = hub.bridge(List.of("up/#"), List.of("down/#"));
  private final Logger logger = (Logger) LoggerFactory.getLogger(Bridge.class);
  private final Level level = logger.getLevel();
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final AppenderBase<ILoggingEvent> log =
      new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
          events.add(event.getFormattedMessage().replaceAll("event=bridge_| .*", ""));
        }
      };

  BridgeReportsIT() throws IOException {}

  @BeforeEach
  void captureLog() {
    log.start();
    logger.setLevel(Level.INFO);
    logger.addAppender(log);
  }

  @AfterEach
  void close() throws IOException {
    logger.detachAppender(log);
    logger.setLevel(level);
    local.close();
    hub.close();
  }

  private static Bridge connected(BlipMQ broker, BridgeOptions options) {
    Bridge bridge = Bridge.start(broker, options);
    await().until(() -> bridge.stats().connected());
    return bridge;
  }

  private static SubscriptionStats group(BlipMQ broker, String topic) {
    return broker.topics().describe(topic).subscriptions().getFirst();
  }

  @ParameterizedTest
  @CsvSource({"AT_MOST_ONCE, 2, message_dropped", "AT_LEAST_ONCE, 0, message_refused"})
  void aFlushFailsInAnOutageAndOnceAfterARefusal(QoS qos, int dropped, String event)
      throws Exception {
    List<ConnectionEvent> seen = new CopyOnWriteArrayList<>();
    var remote = new Remote.Blip(hub.address().withListener(seen::add));
    try (Bridge bridge =
        connected(local, new BridgeOptions("b", remote, options.out(), List.of()))) {
      hub.cut();
      await().until(() -> !bridge.stats().connected());
      assertThat(bridge.stats().failure()).isPresent();
      assertThat(bridge.isReady()).isTrue();
      assertThat(bridge.lag()).isEmpty();
      local.publish("up/a", Message.builder("waits").qos(qos).build());
      assertThat(bridge.flush(Duration.ofMillis(10))).isFalse();
      hub.heal();
      assertThat(bridge.flush(LONG)).isTrue();
      await().until(() -> events.contains("connected"));
      for (int i = 0; i < 2; i++) {
        local.publish("up/a", Message.builder(new byte[2_000]).qos(qos).build());
        assertThatIllegalStateException()
            .isThrownBy(() -> bridge.flush(LONG))
            .withMessageContaining("has lost messages");
        assertThat(bridge.flush(LONG)).isTrue();
      }
      assertThat(bridge.stats()).isEqualTo(new BridgeStats(true, 1, 0, 2, Optional.empty()));
      assertThat(bridge.dropped()).isEqualTo(dropped);
      assertThat(events).containsSubsequence("interrupted", "connected").containsOnlyOnce(event);
      assertThat(seen).hasAtLeastOneElementOfType(ConnectionEvent.Disconnected.class);
    }
    assertThat(group(local, "up/a").consumers()).isZero();
  }

  @Test
  void aBridgeThatStartsOfflineCatchesUpInBothDirections() throws Exception {
    retain(local, "up/a", "on");
    var got = follow(local, "down/#");
    hub.cut();
    try (Bridge bridge = Bridge.start(local, options)) {
      await().until(() -> bridge.stats().failure().isPresent());
      long later = System.currentTimeMillis() + 60_000;
      hub.broker.publish("down/a", Message.builder("missed").createdMillis(later).build());
      assertThat(bridge.flush(Duration.ZERO)).isFalse();
      hub.heal();
      assertThat(bridge.flush(LONG)).isTrue();
      assertThat(retained(hub.broker)).containsEntry("up/a", "on");
      await().until(() -> got.contains("missed") && bridge.stats().connected());
      assertThat(events).containsOnlyOnce("subscribed_late");
    }
  }

  @Test
  void aFlushWithNothingToSendNeedsNoConnection() throws Exception {
    hub.cut();
    try (Bridge bridge = Bridge.start(local, options)) {
      assertThat(bridge.flush(LONG)).isTrue();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void fetchesWhatAReplacedBrokerHasStored(boolean whileRunning) throws Exception {
    var got = follow(local, "down/#");
    Bridge first = connected(local, options);
    if (!whileRunning) {
      first.close();
    }
    hub.replace();
    long later = System.currentTimeMillis() + 3_600_000;
    hub.broker.publish("down/a", Message.builder("stored").createdMillis(later).build());
    hub.broker.publish("down/a", Message.builder("history").createdMillis(1).build());
    hub.heal();
    try (Bridge bridge = whileRunning ? first : Bridge.start(local, options)) {
      await().until(() -> !got.isEmpty());
      await().until(() -> group(hub.broker, "down/a").positions().getFirst().committed() == 2);
      assertThat(got).containsExactly("stored");
      assertThat(bridge.warnings()).containsOnlyKeys("group-lost");
    }
  }

  @Test
  void fetchesTheNamesOfAReplacedBrokersPatternTopic() throws Exception {
    var got = follow(local, "down/a");
    connected(local, options).close();
    hub.replace();
    hub.broker.topics().create("#", TopicOptions.defaults());
    long later = System.currentTimeMillis() + 3_600_000;
    hub.broker.publish("down/a", Message.builder("before").createdMillis(1).build());
    hub.broker.publish("down/a", Message.builder("stored").createdMillis(later).build());
    hub.broker.publish("down/a", Message.builder("history").createdMillis(1).build());
    hub.heal();
    try (Bridge _ = connected(local, options)) {
      hub.broker.publish("down/a", "last");
      await().until(() -> got.contains("last"));
      assertThat(got).containsExactly("stored", "last");
    }
  }

  @Test
  void namesCrossBetweenPatternTopics() throws Exception {
    local.topics().create("#", TopicOptions.defaults());
    hub.broker.topics().create("+/+", TopicOptions.defaults().withPartitions(2));
    var up = follow(hub.broker, "up/b");
    var down = follow(local, "down/b");
    retain(local, "up/state", "on");
    try (Bridge bridge = connected(local, options)) {
      for (String name : List.of("a", "b")) {
        local.publish("up/" + name, Message.builder(name).dedupId("id").build());
        hub.broker.publish("down/" + name, Message.builder(name).dedupId("id").build());
      }
      local.publish("private/b", "stays");
      assertThat(bridge.flush(LONG)).isTrue();
      await().until(() -> up.equals(List.of("b")) && down.equals(List.of("b")));
      assertThat(retained(hub.broker)).containsOnly(Map.entry("up/state", "on"));
      assertThat(hub.broker.topics().describe("+/+").published()).isEqualTo(5);
    }
  }

  @Test
  void reportsFormerAndUnusablePatterns() {
    connected(local, hub.bridge(List.of("up", "sent"), List.of("down", "fetched"))).close();
    var changed = hub.bridge(List.of("up", "$dlq/#", "$own/#"), List.of("down", "$SYS/#"));
    try (Bridge bridge = connected(local, changed)) {
      await().until(() -> bridge.warnings().size() == 3);
      assertThat(bridge.warnings().get("group-unused")).contains("of sent is left");
      assertThat(bridge.warnings().get("remote-group-unused")).contains("of fetched is left");
      assertThat(bridge.warnings().get("pattern-skipped"))
          .contains("skips $SYS/#, $own/#, because");
      assertThat(events).containsOnlyOnce("pattern_skipped");
    }
  }

  @Test
  void reportsASharedName() {
    try (BlipMQ twin = BlipMQ.open();
        Bridge one = connected(local, options);
        Bridge other = connected(twin, options)) {
      await()
          .until(
              () -> Stream.of(one, other).anyMatch(b -> b.warnings().containsKey("name-shared")));
    }
  }

  @Test
  void runsBesideABrokerInAnotherProcess() throws Exception {
    try (RelayedBroker near = new RelayedBroker();
        BlipMQ client = BlipMQ.connect(near.address())) {
      retain(hub.broker, "down/old", "not copied");
      try (Bridge bridge = connected(client, options)) {
        client.publish("up/a", Message.builder("1").retained().ttl(Duration.ofHours(1)).build());
        retain(hub.broker, "down/a", "2");
        assertThat(bridge.flush(LONG)).isTrue();
        assertThat(retained(hub.broker)).containsEntry("up/a", "1");
        await().until(() -> bridge.stats().received() >= 1);
        assertThat(retained(near.broker)).isEqualTo(Map.of("up/a", "1", "down/a", "2"));
      }
    }
  }

  @Test
  void theNewestIncomingValueWinsAcrossPartitions() throws Exception {
    connected(local, options).close();
    for (int t = 0; t < 7; t++) {
      hub.broker.topics().create("down/" + t, TopicOptions.defaults().withPartitions(4));
      for (int i = 0; i < 20; i++) {
        var value = Message.builder("v" + i).key("k" + ((i + t) % 7)).retained();
        hub.broker.publish("down/" + t, value.build());
      }
    }
    try (Bridge bridge = Bridge.start(local, options)) {
      await().until(() -> bridge.stats().received() >= 140);
      assertThat(retained(local)).isEqualTo(retained(hub.broker));
    }
  }

  private BridgeOptions overMqtt(String... in) {
    return new BridgeOptions(
        "b", Remote.Mqtt.at("127.0.0.1", hub.port()), options.out(), List.of(in));
  }

  @Test
  void logsOneInterruptionUntilItConnects() throws Exception {
    hub.cut();
    try (Bridge bridge = Bridge.start(local, overMqtt())) {
      await().until(() -> bridge.stats().failure().isPresent());
      local.publish("up/a", "waits");
      assertThat(bridge.flush(Duration.ofMillis(10))).isFalse();
      hub.heal();
      assertThat(bridge.flush(LONG)).isTrue();
      await().until(() -> bridge.stats().connected());
      assertThat(events).containsOnlyOnce("interrupted", "connected");
    }
  }

  @Test
  void dropsTheMessagesOfASubscriptionThatItDoesNotKnow() throws Exception {
    try (BlipMQ earlier = BlipMQ.open()) {
      connected(earlier, overMqtt("former")).close();
    }
    try (Bridge bridge = connected(local, overMqtt("down"))) {
      hub.broker.publish("former", "stray");
      await().until(() -> group(hub.broker, "former").acknowledged() == 1);
      assertThat(bridge.stats()).isEqualTo(new BridgeStats(true, 0, 0, 1, Optional.empty()));
      assertThat(bridge.warnings().get("message-dropped")).contains("former", "matches no");
      assertThat(bridge.sessionsLost()).isZero();
    }
  }

  @Test
  void closingInAnOutageCountsTheQos0MessagesUnderWay() throws Exception {
    Bridge bridge = connected(local, options);
    try (bridge) {
      hub.cut();
      local.publish("up/a", Message.builder("lost").qos(QoS.AT_MOST_ONCE).build());
      await().until(() -> group(local, "up/a").delivered() == 1);
    }
    await().until(() -> bridge.dropped() == 1);
    assertThat(bridge.stats().connected()).isFalse();
  }

  @Test
  void aRestoredBrokerRepeatsNothingThatAnEarlierRunReceived() throws Exception {
    var got = follow(local, "down/#");
    Message crossed;
    try (Bridge bridge = connected(local, options)) {
      crossed = Message.builder("crossed").createdMillis(System.currentTimeMillis()).build();
      hub.broker.publish("down/a", crossed);
      await().until(() -> bridge.stats().received() == 1);
    }
    hub.replace();
    hub.broker.publish("down/a", crossed);
    hub.heal();
    try (Bridge _ = connected(local, options)) {
      hub.broker.publish("down/a", "new");
      await().until(() -> got.contains("new"));
      assertThat(got).containsExactly("crossed", "new");
    }
  }
}
