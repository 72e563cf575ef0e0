package io.blipmq.system;

import static io.blipmq.api.QoS.AT_LEAST_ONCE;
import static io.blipmq.api.QoS.AT_MOST_ONCE;
import static io.blipmq.system.ConnectorRig.Route.BLIP_IN;
import static io.blipmq.system.ConnectorRig.Route.BLIP_OUT;
import static io.blipmq.system.ConnectorRig.Route.MQTT_IN;
import static io.blipmq.system.ConnectorRig.Route.MQTT_OUT;
import static io.blipmq.system.ConnectorRig.Route.WEBHOOK;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.ConnectOptions;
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
import io.blipmq.system.ConnectorRig.Route;
import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * The contract of docs/connectors.md for poor links: each scenario on each route that it applies
 * to. The timeouts are the real ones, and the scenarios mostly wait, so all run at the same time.
 */
@Tag("slow")
final class PoorLinkSystemTest {
  private static final Route[] ALL = Route.values();

  private static final List<Row> TABLE =
      List.of(
          new Row("slow", PoorLinkSystemTest::aLargeMessageCrossesASlowLinkOnce, ALL),
          new Row("flapping", PoorLinkSystemTest::cutsInAMessageAreNotItsFault, ALL),
          new Row("silent", rig -> outlastsAnOutage(rig, rig.link::goSilent), ALL),
          new Row("away", rig -> outlastsAnOutage(rig, rig.link::goDown), ALL),
          new Row("full", rig -> anAlarmPassesAFullTopic(rig, WhenFull.FAIL), ALL),
          new Row(
              "blocking",
              rig -> anAlarmPassesAFullTopic(rig, WhenFull.BLOCK),
              BLIP_OUT,
              BLIP_IN,
              MQTT_IN),
          new Row("restart", PoorLinkSystemTest::sendsOnlyTheMissedValues, MQTT_OUT, BLIP_OUT),
          new Row("expired", rig -> clearsExpiredValues(rig, false), MQTT_OUT, BLIP_OUT),
          new Row("lapsed", rig -> clearsExpiredValues(rig, true), MQTT_OUT, BLIP_OUT),
          new Row(
              "swept", PoorLinkSystemTest::clearsAValueThatWasRemovedOnExpiry, MQTT_OUT, BLIP_OUT),
          new Row("reboot", PoorLinkSystemTest::replacesItsDeadConnection, MQTT_IN, BLIP_IN),
          new Row("offline", PoorLinkSystemTest::firstStartsOffline, MQTT_IN, BLIP_IN),
          new Row("mirror", PoorLinkSystemTest::aMirrorIsNotReadyInALongOutage, BLIP_IN),
          new Row("dialing", PoorLinkSystemTest::firstConnectsSlowly, BLIP_IN),
          new Row("narrowed", PoorLinkSystemTest::namesAnUnusedGroup, MQTT_OUT, BLIP_OUT, BLIP_IN));

  @TempDir private Path folder;

  private interface Scenario {
    void play(ConnectorRig rig) throws InterruptedException;
  }

  private record Row(String name, Scenario scenario, List<Route> routes) {
    Row(String name, Scenario scenario, Route... routes) {
      this(name, scenario, List.of(routes));
    }
  }

  @TestFactory
  Stream<DynamicTest> connectorsKeepTheirContract() {
    int port = Ports.reserve();
    BlipMQ far =
        BlipMQ.open(
            EmbeddedOptions.journaled(folder.resolve("far")),
            BrokerSettings.defaults().withListen("127.0.0.1:" + port));
    List<DynamicTest> tests = new ArrayList<>();
    for (Row row : TABLE) {
      for (Route route : row.routes()) {
        String name = row.name() + "-" + route;
        FutureTask<Void> run =
            new FutureTask<>(() -> {
              try (var rig = new ConnectorRig(route, name, far, port, folder)) {
                row.scenario().play(rig);
                assertThat(rig.deadLetters()).as("topics with dead letters").isZero();
                return null;
              }
            });
        Thread.ofPlatform().name(name).start(run);
        tests.add(DynamicTest.dynamicTest(name, run::get));
      }
    }
    return tests.stream().onClose(far::close);
  }

  private static void aMirrorIsNotReadyInALongOutage(ConnectorRig rig) {
    var source = new Remote.Blip(ConnectOptions.to("127.0.0.1:" + rig.link.port()));
    var options = new BridgeOptions(rig.name, source, List.of(), List.of(rig.topic("#")));
    try (Bridge mirror = Bridge.mirror(rig.destination(), options)) {
      await().until(mirror::isReady);
      long cutNanos = System.nanoTime();
      rig.link.goDown();
      await().until(() -> !mirror.isReady());
      assertThat(Duration.ofNanos(System.nanoTime() - cutNanos))
          .isGreaterThanOrEqualTo(Duration.ofSeconds(10));
      rig.link.heal();
      await().until(mirror::isReady);
    }
  }

  private static ConditionFactory await() {
    return Awaitility.await()
        .dontCatchUncaughtExceptions()
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(100))
        .atMost(Duration.ofSeconds(110));
  }

  private static List<String> numbers(int count) {
    return IntStream.range(0, count).mapToObj(Integer::toString).toList();
  }

  /** Starts the connector and the reader, and returns once a message has crossed. */
  private static void connect(ConnectorRig rig, String... read) {
    Stream.concat(Stream.of("hello"), Stream.of(read)).forEach(rig::read);
    rig.start("#");
    await().until(rig::isUp);
    rig.publish("hello", AT_LEAST_ONCE, List.of("hello"));
    await().until(() -> rig.forwarded() > 0 && !rig.arrived("hello").isEmpty());
  }

  /** The message takes longer than any timeout, at 40 kbit/s. */
  private static void aLargeMessageCrossesASlowLinkOnce(ConnectorRig rig) {
    connect(rig, "camera");
    rig.link.bytesPerSecond = 5_000;
    int before = rig.link.connections.get();
    rig.publish("camera", AT_LEAST_ONCE, List.of("x".repeat(165_000), "alarm"));
    await().until(() -> rig.arrived("camera").contains("alarm"));
    assertThat(rig.arrived("camera")).map(String::length).containsExactly(165_000, 5);
    assertThat(rig.link.connections.get() - before).isEqualTo(rig.route == WEBHOOK ? 2 : 0);
    assertThat(rig.warnings()).isEmpty();
  }

  private static void cutsInAMessageAreNotItsFault(ConnectorRig rig) {
    connect(rig, "camera");
    rig.link.cutAfterBytes = 10_000;
    rig.link.cuts.set(6);
    rig.publish("camera", AT_LEAST_ONCE, List.of("x".repeat(40_000)));
    await().until(() -> !rig.arrived("camera").isEmpty() || rig.deadLetters() > 0);
    assertThat(rig.arrived("camera")).map(String::length).containsExactly(40_000);
    assertThat(rig.link.cuts).hasValue(0);
  }

  private static void outlastsAnOutage(ConnectorRig rig, Runnable outage) {
    connect(rig, "sure", "once");
    outage.run();
    rig.publish("once", AT_MOST_ONCE, numbers(20));
    rig.publish("sure", AT_LEAST_ONCE, numbers(20));
    await().during(Duration.ofSeconds(1)).until(rig::reportsFailure);
    rig.link.heal();
    await().until(() -> rig.arrived("sure").contains("19") && rig.isUp());
    assertThat(rig.arrived("sure").stream().distinct()).containsExactlyElementsOf(numbers(20));
    // A receiver cannot know what was sent to it at QoS 0.
    if (!rig.route.isIncoming()) {
      await().until(() -> rig.arrived("once").size() + rig.dropped() == 20);
      assertThat(rig.arrived("once")).doesNotHaveDuplicates();
      assertThat(rig.warnings().containsKey("message-dropped")).isEqualTo(rig.dropped() > 0);
    }
  }

  private static void anAlarmPassesAFullTopic(ConnectorRig rig, WhenFull policy) {
    // The outgoing backlog exceeds a consumer's usual prefetch.
    List<String> backlog =
        switch (rig.route) {
          case MQTT_OUT, BLIP_OUT -> numbers(1_500);
          case BLIP_IN -> numbers(1_000);
          case MQTT_IN, WEBHOOK -> numbers(12);
        };
    String logs = rig.topic("logs");
    rig.refusedTopic = logs;
    var small = TopicOptions.defaults().withRetention(Retention.ofMessages(5), policy);
    rig.destination().topics().create(logs, small);
    connect(rig, "alarms");
    rig.publish("logs", AT_LEAST_ONCE, backlog);
    await()
        .until(() ->
            rig.route == WEBHOOK
                ? rig.reportsFailure()
                : rig.warnings().getOrDefault("topic-full", "").contains(logs));
    rig.publish("alarms", AT_LEAST_ONCE, List.of("fire"));
    await().until(() -> rig.arrived("alarms").contains("fire"));

    rig.read("logs");
    rig.destination().topics().alter(logs, TopicOptions.defaults());
    rig.refusedTopic = "";
    // The throttle of an MQTT bridge recovers only gradually.
    List<String> first = rig.route == MQTT_OUT ? numbers(20) : backlog;
    await().until(() -> rig.arrived("logs").size() >= first.size());
    assertThat(rig.arrived("logs").subList(0, first.size())).containsExactlyElementsOf(first);
  }

  private static void retain(ConnectorRig rig, String level, String text, QoS qos)
      throws InterruptedException {
    Message message = Message.builder(text).qos(qos).header("blip-retain", "1").build();
    rig.source().topic(rig.topic(level)).publish(message);
  }

  private static Map<String, String> retained(ConnectorRig rig) {
    return ((RetainedSource<?>) rig.destination().admin())
        .retained(rig.topic("#"), "", 100).stream()
            .filter(entry -> isAlive((Message) entry.getValue()))
            .collect(
                Collectors.toMap(
                    entry -> entry.getKey().substring(rig.topic("").length()),
                    entry -> ((Message) entry.getValue()).text()));
  }

  /** The table also lists expired values, which no subscriber receives. */
  private static boolean isAlive(Message value) {
    return value.ttlMillis() == 0
        || value.createdMillis() + value.ttlMillis() > System.currentTimeMillis();
  }

  private static void sendsOnlyTheMissedValues(ConnectorRig rig) throws InterruptedException {
    connect(rig, "door", "same", "mixed", "sure");
    for (String level : List.of("door", "gone", "same")) {
      retain(rig, level, "old", AT_MOST_ONCE);
    }
    await().until(() -> rig.forwarded() == 4);
    rig.link.goSilent();
    retain(rig, "door", "new", AT_MOST_ONCE);
    retain(rig, "gone", "", AT_MOST_ONCE);
    retain(rig, "sure", "new", AT_LEAST_ONCE);
    retain(rig, "mixed", "old", AT_LEAST_ONCE);
    retain(rig, "mixed", "new", AT_MOST_ONCE);
    rig.restartBroker();
    rig.start("#");
    rig.link.heal();
    var values = Map.of("door", "new", "same", "old", "sure", "new", "mixed", "new");
    await().untilAsserted(() -> assertThat(retained(rig)).isEqualTo(values));
    await().during(Duration.ofSeconds(2)).until(() -> rig.forwarded() == 5);
    assertThat(rig.arrived("door")).containsExactly("old", "new");
    assertThat(rig.arrived("mixed")).containsExactly("old", "new");
    assertThat(rig.arrived("same")).containsExactly("old");
    assertThat(rig.arrived("sure")).containsExactly("new");
  }

  private static void retainFor(ConnectorRig rig, String level, String text, long ttlMillis)
      throws InterruptedException {
    Message message = Message.builder(text).ttlMillis(ttlMillis).header("blip-retain", "1").build();
    rig.source().topic(rig.topic(level)).publish(message);
  }

  private static void clearsAValueThatWasRemovedOnExpiry(ConnectorRig rig)
      throws InterruptedException {
    connect(rig);
    retain(rig, "door", "old", AT_LEAST_ONCE);
    await().until(() -> rig.forwarded() == 2);
    assertThat(retained(rig)).isEqualTo(Map.of("door", "old"));
    rig.link.goDown();
    await().until(rig::reportsFailure);
    retainFor(rig, "door", "new", 100);
    var values = ((BrokerTables<?>) rig.source()).entries(BrokerTables.RETAINED);
    await().until(() -> !values.containsKey(rig.topic("door")));
    rig.link.heal();
    await().untilAsserted(() -> assertThat(retained(rig)).isEmpty());
  }

  private static void clearsExpiredValues(ConnectorRig rig, boolean restart)
      throws InterruptedException {
    connect(rig, "kept");
    retain(rig, "door", "old", AT_LEAST_ONCE);
    retain(rig, "same", "old", AT_LEAST_ONCE);
    retainFor(rig, "kept", "old", 3_600_000);
    await().until(() -> rig.forwarded() == 4);
    rig.link.goDown();
    await().until(rig::reportsFailure);
    retainFor(rig, "door", "new", 100);
    retainFor(rig, "same", "old", 100);
    long published = System.currentTimeMillis();
    await().until(() -> System.currentTimeMillis() > published + 300);
    if (restart) {
      rig.restartBroker();
      rig.start("#");
    }
    rig.link.heal();
    await().untilAsserted(() -> assertThat(retained(rig)).isEqualTo(Map.of("kept", "old")));

    // Each start compares the values again, and must find nothing to send.
    await().during(Duration.ofSeconds(1)).until(rig::isUp);
    rig.restartBroker();
    rig.start("#");
    await().during(Duration.ofSeconds(2)).until(() -> rig.isUp() && rig.forwarded() == 0);
    assertThat(rig.arrived("kept")).containsExactly("old");
  }

  private static void replacesItsDeadConnection(ConnectorRig rig) {
    connect(rig);
    rig.link.goSilent();
    rig.publish("prices", AT_LEAST_ONCE, numbers(20));
    rig.restartBroker();
    rig.read("prices");
    rig.link.heal();
    rig.start("#");
    await().untilAsserted(() -> assertThat(rig.arrived("prices")).isEqualTo(numbers(20)));
  }

  private static void firstStartsOffline(ConnectorRig rig) {
    rig.link.goDown();
    rig.publish("prices", AT_LEAST_ONCE, List.of("before the bridge"));
    long published = System.currentTimeMillis();
    await().until(() -> System.currentTimeMillis() > published + 100);
    rig.start("#");
    await().until(rig::reportsFailure);
    rig.publish("prices", AT_LEAST_ONCE, List.of("offline"));
    rig.restartBroker();
    rig.read("prices");
    rig.start("#");
    await().until(rig::reportsFailure);
    rig.link.heal();
    await().until(rig::isUp);
    rig.publish("prices", AT_LEAST_ONCE, List.of("online"));
    await().until(() -> rig.arrived("prices").contains("online"));
    if (rig.route == BLIP_IN) {
      assertThat(rig.arrived("prices")).containsExactly("offline", "online");
    } else {
      assertThat(rig.warnings()).containsOnlyKeys("subscribed-late");
    }
  }

  private static void firstConnectsSlowly(ConnectorRig rig) {
    rig.link.bytesPerSecond = 40;
    rig.read("prices");
    rig.start("#");
    rig.publish("prices", AT_LEAST_ONCE, List.of("early"));
    long published = System.currentTimeMillis();
    await().until(() -> System.currentTimeMillis() > published + 1_500);
    rig.link.bytesPerSecond = 0;
    await().until(rig::isUp);
    rig.publish("prices", AT_LEAST_ONCE, List.of("online"));
    await().until(() -> rig.arrived("prices").contains("online"));
    assertThat(rig.arrived("prices")).containsExactly("early", "online");
  }

  private static void namesAnUnusedGroup(ConnectorRig rig) {
    connect(rig);
    rig.restartBroker();
    rig.start("hello");
    String code = rig.route.isIncoming() ? "remote-group-unused" : "group-unused";
    await().until(() -> rig.warnings().containsKey(code));
    assertThat(rig.warnings().get(code))
        .endsWith("blipmq unsub '" + rig.topic("#") + "' --group bridge-" + rig.name);
    rig.source().topics().deleteGroup(rig.topic("#"), "bridge-" + rig.name);
    await().until(() -> rig.warnings().isEmpty());
  }
}
