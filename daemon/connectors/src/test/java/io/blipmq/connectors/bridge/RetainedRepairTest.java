package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.GROUP;
import static io.blipmq.connectors.bridge.BridgeParts.await;
import static io.blipmq.connectors.bridge.BridgeParts.flagged;
import static io.blipmq.connectors.bridge.BridgeParts.retain;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RetainedRepairTest {
  private final BridgeParts parts = new BridgeParts();
  private final BlipMQ local = parts.local;
  private final List<String> sent = new CopyOnWriteArrayList<>();
  private ManualPauses pauses = new ManualPauses();
  private RetainedRepair repair = new RetainedRepair(local, parts.options, parts.state);

  @BeforeEach
  void startWithOneValue() throws InterruptedException {
    retain(local, "up/a", "old");
    retain(local, "own", "old");
    start();
  }

  @AfterEach
  void close() {
    pauses.end();
    parts.close();
  }

  private void start() throws InterruptedException {
    connect();
    repair.start(pauses);
    pauses.awaitPause();
  }

  private void restart(String... patterns) throws InterruptedException {
    pauses.end();
    repair.close();
    pauses = new ManualPauses();
    repair = new RetainedRepair(local, BridgeParts.sending(patterns), parts.state);
    start();
  }

  private void connect() {
    repair.connected((topic, value) -> {
      sent.add(topic + "=" + value.text());
      track(topic, value.toBuilder()).settled().run();
    });
  }

  private Incoming track(String topic, Message.Builder message) {
    return repair.track(parts.incoming(topic, message));
  }

  private void remove(String topic) {
    parts.state.host().orElseThrow().removeRetained(topic);
  }

  /** Returns what is sent after a scan. */
  private List<String> repairs() throws InterruptedException {
    sent.clear();
    connect();
    for (int i = 0; i < 8; i++) {
      pauses.step();
    }
    return sent;
  }

  private RetainedDigests stored() {
    RetainedDigests digests = new RetainedDigests(parts.state);
    digests.load(_ -> true);
    return digests;
  }

  @Test
  void theValuesOfANewPatternAreLeftToTheFirstCopy() throws Exception {
    assertThat(stored().topics()).containsExactly("up/a");
    assertThat(repairs()).isEmpty();
    assertThat(repair.copies("up/a", Message.of("old"), true)).isTrue();
    assertThat(repair.copies("up/none", Message.of(""), true)).isFalse();
    assertThat(List.of("up/a", "up/none", "own")).noneMatch(repair::isAhead);
  }

  @Test
  void sendsEachMissedOutgoingValueOnceAndThenRests() throws Exception {
    for (String topic : List.of("up/a", "up/b", "own")) {
      retain(local, topic, "new");
    }
    assertThat(repair.isAhead("up/a")).isTrue();
    connect();
    assertThat(pauses.step()).hasMillis(200);
    assertThat(repairs()).containsExactly("up/a=new", "up/b=new");
    assertThat(repairs()).isEmpty();
    assertThat(pauses.step()).hasSeconds(1);
  }

  @Test
  void sendsManyValuesInPortions() throws Exception {
    for (int i = 0; i < 512; i++) {
      retain(local, "up/" + i, "v");
    }
    connect();
    while (sent.isEmpty()) {
      pauses.step();
    }
    assertThat(sent).hasSize(256);
    assertThat(pauses.step()).hasSeconds(1);
    assertThat(sent).hasSize(512).doesNotHaveDuplicates();
  }

  @Test
  void aValueWaitsUntilTheBridgesGroupHasPassedIt() throws Exception {
    local.subscribe("up/#", "other").close();
    local.subscribe("up/+", GROUP).close();
    try (Consumer group = local.subscribe("up/#", GROUP)) {
      retain(local, "up/a", "1");
      assertThat(repairs()).isEmpty();
      retain(local, "up/a", "2");
      group.ack(group.receive());
      assertThat(repairs()).isEmpty();
      local.publish("up/a", "a later message");
      group.ack(group.receive());
      local.admin().pause("up/#", "bridge-b");
      assertThat(repairs()).isEmpty();
      local.admin().resume("up/#", "bridge-b");
      assertThat(repairs()).containsExactly("up/a=2");
    }
  }

  @Test
  void aValueInAPatternTopicWaitsForTheGroupToo() throws Exception {
    local.topics().create("up/in/#", TopicOptions.defaults());
    try (Consumer group = local.subscribe("up/#", GROUP.from(new StartPosition.Latest()))) {
      retain(local, "up/in/1", "1");
      assertThat(repairs()).isEmpty();
      group.ack(group.receive());
      assertThat(repairs()).containsExactly("up/in/1=1");
    }
  }

  @Test
  void aValueThatCrossesMeanwhileIsNotRepeated() throws Exception {
    retain(local, "up/a", "new");
    Incoming underWay = track("up/a", flagged("new"));
    assertThat(repairs()).isEmpty();
    assertThat(pauses.step()).hasMillis(200);
    underWay.settled().run();
    assertThat(pauses.step()).hasSeconds(1);
    assertThat(repairs()).isEmpty();
    assertThat(parts.outcomes).containsExactly("settled");
  }

  @Test
  void anUnconfirmedValueMayHaveReplacedTheRemoteOne() throws Exception {
    retain(local, "up/a", "new");
    track("up/a", flagged("new"));
    repair.disconnected();
    retain(local, "up/a", "old");
    assertThat(repairs()).containsExactly("up/a=old");
  }

  @Test
  void onlyTheNewestMessageOfATopicConfirmsItsValue() throws Exception {
    retain(local, "up/a", "2");
    Incoming first = track("up/a", flagged("1"));
    track("up/a", flagged("2")).settled().run();
    first.settled().run();
    assertThat(repairs()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"AT_LEAST_ONCE, false, 0", "AT_LEAST_ONCE, true, 1", "AT_MOST_ONCE, false, 1"})
  void repeatsALostValueButNotARefusedOne(QoS qos, boolean expired, int repeats) throws Exception {
    String reason = expired ? Incoming.EXPIRED : "no";
    retain(local, "up/a", "new");
    track("up/a", flagged("new").qos(qos)).refused().accept(reason);
    assertThat(parts.outcomes).containsExactly(reason);
    assertThat(repairs()).hasSize(repeats);
  }

  @Test
  void aMessageThatSetsNoValueIsNotTracked() throws Exception {
    track("up/a", Message.builder("ordinary")).settled().run();
    track("up/copy", flagged("not retained here")).settled().run();
    repair.disconnected();
    assertThat(repairs()).isEmpty();
  }

  @Test
  void anOperatorsRemovalStaysLocal() throws Exception {
    local.subscribe("up/#", GROUP).close();
    remove("up/a");
    assertThat(repairs()).isEmpty();
    repair.disconnected();
    assertThat(repairs()).isEmpty();
  }

  @Test
  void aValueThatVanishedInAnOutageIsCleared() throws Exception {
    repair.disconnected();
    remove("up/a");
    assertThat(repairs()).containsExactly("up/a=");
  }

  @Test
  void aValueThatMayStillCrossIsClearedAfterARestart() throws Exception {
    retain(local, "up/b", "waits");
    repair.close();
    remove("up/b");
    restart("up/#");
    assertThat(repairs()).containsExactly("up/b=");
  }

  @Test
  void aRestartKeepsMissedValuesUnlessTheirPatternWasDropped() throws Exception {
    retain(local, "up/a", "1");
    restart("up/#", "up/+");
    assertThat(repairs()).containsExactly("up/a=1");
    restart("own");
    retain(local, "up/a", "2");
    restart("up/#");
    assertThat(repairs()).isEmpty();
    assertThat(stored().topics()).containsExactly("up/a");
  }

  @Test
  void aValueThatExpiresBeforeItCrossesClearsItsPredecessor() throws Exception {
    for (String topic : List.of("up/a", "up/first")) {
      local.publish(topic, Message.builder("brief").retained().ttlMillis(1).build());
    }
    long published = System.currentTimeMillis();
    await().until(() -> System.currentTimeMillis() > published + 2);
    assertThat(repairs()).containsExactly("up/a=");
    assertThat(repairs()).isEmpty();
  }

  @Test
  @Tag("slow")
  void aValueThatTheBrokerSweepsIsNotTakenForAnOperatorsRemoval() throws Exception {
    local.publish("up/a", Message.builder("brief").retained().ttlMillis(1).build());
    await().until(() -> !parts.values().containsKey("up/a"));
    assertThat(repairs()).containsExactly("up/a=");
    await()
        .until(() -> {
          pauses.step();
          return stored().topics().isEmpty();
        });
  }

  @ParameterizedTest
  @CsvSource({"50, 1", "70, 0"})
  void aCrossedValueIsNotClearedAfterItsTtl(long ageMinutes, int clears) throws Exception {
    long created = System.currentTimeMillis() - ageMinutes * 60_000;
    track("up/a", flagged("v").ttl(Duration.ofHours(1)).createdMillis(created)).settled().run();
    remove("up/a");
    restart("up/#");
    assertThat(repairs()).hasSize(clears);
  }

  @Test
  void aChangedValueSupersedesOneIncomingValueUntilItHasCrossed() throws Exception {
    List<String> topics = List.of("up/a", "up/crossed", "up/out", "up/echo");
    for (String topic : topics) {
      String passed = topic.equals("up/echo") ? "b" : "c";
      local.publish(
          topic, Message.builder("2").retained().header(Forwarder.PASSED, passed).build());
      assertThat(repair.copies(topic, Message.of("2"), !topic.equals("up/out"))).isFalse();
    }
    track("up/a", flagged("1")).settled().run();
    track("up/crossed", flagged("2")).settled().run();
    assertThat(topics.stream().filter(repair::supersedes)).containsExactly("up/a");
    assertThat(repair.supersedes("up/a")).isFalse();
  }
}
