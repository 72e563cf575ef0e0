package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.connectors.bridge.CloudBroker.Publish;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A bridge to a broker that limits rates, topics, subscriptions and sessions. */
final class CloudLimitsIT {
  private static final boolean CAMPAIGN = Boolean.getBoolean("blipmq.campaign");
  private static final Duration LONG = Duration.ofSeconds(CAMPAIGN ? 180 : 50);

  private final BlipMQ local = BlipMQ.open();
  private final CloudBroker cloud = new CloudBroker();

  CloudLimitsIT() throws IOException {
    // The bridge's group, so that a test can publish a backlog before the bridge starts.
    local.subscribe("up/#", SubscribeOptions.group("bridge-b")).close();
  }

  @AfterEach
  void close() throws IOException {
    local.close();
    cloud.close();
  }

  private Bridge start(String... in) {
    return Bridge.start(
        local, new BridgeOptions("b", cloud.remote(), List.of("up/#"), List.of(in)));
  }

  private static void until(Callable<Boolean> condition) {
    await().pollInterval(Duration.ofMillis(10)).atMost(LONG).until(condition);
  }

  private List<String> publish(String topic, int count) throws InterruptedException {
    List<String> texts = IntStream.range(0, count).mapToObj(i -> topic + " " + i).toList();
    for (String text : texts) {
      local.topic(topic).publish(text);
    }
    return texts;
  }

  @Test
  void aBacklogCrossesARateLimitOnOneConnectionAndNothingArrivesTwice() throws Exception {
    List<String> backlog = publish("up/t", CAMPAIGN ? 5_000 : 150);
    TokenBucket limit = new TokenBucket(100, 100, System.nanoTime());
    // However slow the machine is, the limit is met once.
    cloud.onPublish = _ -> cloud.publishes.get() != 101 && limit.test(System.nanoTime()) ? 0 : 0x97;
    long before = System.nanoTime();
    try (Bridge bridge = start()) {
      until(() -> bridge.stats().sent() == backlog.size());
      assertThat(cloud.accepted)
          .extracting(Publish::text)
          .containsExactlyInAnyOrderElementsOf(backlog);
      assertThat(cloud.connections).hasValue(1);
      assertThat(bridge.warnings().get("throttled")).contains("up/t", "0x97");
    }
    assertThat(local.topics().describe("up/t").subscriptions().getFirst().lag()).isZero();
    if (CAMPAIGN) {
      System.out.println(
          backlog.size()
              + " messages crossed in "
              + Duration.ofNanos(System.nanoTime() - before)
              + " with "
              + cloud.publishes
              + " PUBLISH packets");
      assertThat(cloud.publishes).hasValueLessThan(5_250);
    }
  }

  @Test
  void aMessageThatEndsEachConnectionBecomesADeadLetterAndTheOthersCross() throws Exception {
    cloud.onPublish = one -> one.topic().equals("up/deep") ? CloudBroker.DISCONNECT + 0x90 : 0;
    publish("up/deep", 1);
    List<String> good = publish("up/t", 20);
    try (Bridge bridge = start();
        Consumer dead = local.topic("$dlq/up/deep/bridge-b").subscribe("reader")) {
      Delivery letter = dead.receive(LONG).orElseThrow();
      assertThat(letter.headers().get("blip-dead-detail").orElseThrow()).contains("0x90");
      until(() -> bridge.stats().sent() == good.size());
      assertThat(cloud.accepted).extracting(Publish::text).containsExactlyElementsOf(good);
      assertThat(bridge.stats().refused()).isOne();
    }
  }

  @Test
  void aBrokerThatShutsDownOrIsBusyIsNoFaultOfTheMessage() throws Exception {
    int[] reasons = {0x8B, 0x96, 0x87};
    cloud.onPublish =
        _ ->
            cloud.publishes.get() <= 3
                ? CloudBroker.DISCONNECT + reasons[cloud.publishes.get() - 1]
                : 0;
    publish("up/t", 1);
    try (Bridge bridge = start()) {
      until(() -> bridge.stats().sent() == 1);
      assertThat(bridge.stats().refused()).isZero();
    }
  }

  @Test
  void aRefusedRetainedMessageDoesNotReplaceANewerOne() throws Exception {
    AtomicBoolean refused = new AtomicBoolean();
    cloud.onPublish = one -> one.text().equals("old") && !refused.getAndSet(true) ? 0x97 : 0;
    for (String text : List.of("old", "new")) {
      local.topic("up/t").publish(Message.builder(text).header("mqtt-retain", "1").build());
    }
    try (Bridge bridge = start()) {
      until(() -> bridge.stats().sent() == 2);
      assertThat(cloud.accepted).filteredOn(Publish::retained).last().returns("new", Publish::text);
    }
  }

  @Test
  void manyPatternsAreSubscribedAndARefusedOneStopsNothingElse() throws Exception {
    String[] patterns = IntStream.range(0, 12).mapToObj(i -> "down/" + i).toArray(String[]::new);
    cloud.onSubscribe = filter -> filter.equals("down/3") ? 0x87 : filter.equals("down/7") ? 0 : 1;
    cloud.sessionSeconds = 3_600;
    publish("up/t", 1);
    try (Bridge bridge = start(patterns)) {
      until(() -> bridge.stats().sent() == 1 && bridge.warnings().size() == 3);
      assertThat(cloud.filters).startsWith(patterns);
      assertThat(cloud.connections).hasValue(1);
      assertThat(bridge.warnings().get("subscription-refused")).contains("refuses down/3,");
      assertThat(bridge.warnings().get("subscription-qos0")).contains("for down/7,");
      assertThat(bridge.warnings().get("session-shortened"))
          .containsPattern("1 ?h instead of 7 ?d");
    }
  }

  @Test
  void aBrokerWithPlainMqtt311IsUsedAndItsLimitsAreReported() throws Exception {
    cloud.levels = Set.of(4);
    publish("up/t", 1);
    try (Bridge bridge = start("+/t")) {
      until(() -> bridge.stats().sent() == 1);
      assertThat(cloud.accepted).containsExactly(new Publish("up/t", "up/t 0", false));
      assertThat(bridge.warnings()).containsOnlyKeys("downgraded", "echo");
    }
  }

  private Bridge startImpatient(String... in) {
    return Bridge.start(
        local,
        new BridgeOptions("b", cloud.remote(), List.of("up/#"), List.of(in)),
        MqttOptions.defaults().withAckTimeout(Duration.ofMillis(100)));
  }

  @Test
  void messagesThatAreDiscardedWithoutAnAnswerAreSentAgainAndReported() throws Exception {
    cloud.onPublish =
        _ -> cloud.connections.get() == 1 && cloud.publishes.get() > 3 ? CloudBroker.SILENCE : 0;
    List<String> backlog = publish("up/t", 6);
    try (Bridge bridge = startImpatient()) {
      until(() -> bridge.stats().sent() == backlog.size());
      assertThat(cloud.accepted).extracting(Publish::text).containsAll(backlog);
      assertThat(bridge.stats().refused()).isZero();
      assertThat(bridge.warnings().get("unconfirmed")).contains("up/t", "max_rate");
    }
  }

  @Test
  void aDiscardedRetainedMessageDoesNotReplaceANewerOne() throws Exception {
    AtomicBoolean newer = new AtomicBoolean();
    cloud.onPublish =
        one -> {
          newer.compareAndSet(false, one.text().equals("new"));
          return newer.get() ? 0 : CloudBroker.SILENCE;
        };
    for (String text : List.of("old", "new")) {
      local.topic("up/t").publish(Message.builder(text).header("mqtt-retain", "1").build());
    }
    try (Bridge bridge = startImpatient()) {
      until(() -> bridge.stats().sent() == 2);
      assertThat(cloud.accepted).filteredOn(Publish::retained).last().returns("new", Publish::text);
    }
  }

  @Test
  void anUnansweredSubscriptionIsReportedAndRepeated() {
    AtomicBoolean answers = new AtomicBoolean();
    cloud.onSubscribe = _ -> answers.get() ? 1 : CloudBroker.SILENCE;
    try (Bridge bridge = startImpatient("down/#")) {
      until(() -> bridge.warnings().containsKey("subscription-refused"));
      answers.set(true);
      until(() -> bridge.warnings().isEmpty());
      assertThat(cloud.connections).hasValue(1);
    }
  }

  @Test
  void patternsThatCannotWorkAreSkippedAndReported() {
    try (Bridge bridge = start("$aws/things/+/shadow", "$share/g/$SYS/#", "down/#")) {
      until(() -> bridge.stats().connected());
      assertThat(cloud.filters).containsExactly("down/#");
      assertThat(bridge.warnings().get("pattern-skipped"))
          .contains("$aws/things/+/shadow, $share/g/$SYS/#,");
    }
  }
}
