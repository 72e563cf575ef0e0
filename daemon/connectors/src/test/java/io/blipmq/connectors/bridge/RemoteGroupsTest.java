package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.GROUP;
import static io.blipmq.connectors.bridge.BridgeParts.await;
import static io.blipmq.connectors.bridge.BridgeParts.retain;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.internal.ConnectionClaims;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RemoteGroupsTest {
  private final BridgeParts parts = new BridgeParts();
  private final BridgeState state = parts.state;
  private final BlipMQ hub = BlipMQ.open();

  @AfterEach
  void close() {
    hub.close();
    parts.close();
  }

  private RemoteGroups start(String... patterns) {
    var groups = new RemoteGroups(List.of(patterns), GROUP, state, parts.warnings);
    groups.started();
    return groups;
  }

  private void publish(String text, long createdMillis) throws InterruptedException {
    hub.publish("t/a", Message.builder(text).createdMillis(createdMillis).build());
  }

  private List<Delivery> backlog() throws InterruptedException {
    try (Consumer consumer = hub.subscribe("t/#", GROUP)) {
      return consumer.receiveBatch(100, Duration.ZERO);
    }
  }

  private List<String> crossing(RemoteGroups groups) throws InterruptedException {
    return backlog().stream().filter(one -> groups.admit("t/#", one)).map(Delivery::text).toList();
  }

  @Test
  void aPromptFirstConnectionDoesNotRelyOnClocks() throws Exception {
    publish("fast clock", System.currentTimeMillis() + 3_600_000);
    // Only a connection within a second is prompt, so a stall needs another attempt.
    await()
        .until(() -> {
          start("t/#").create(hub);
          boolean empty = backlog().isEmpty();
          hub.topics().deleteGroup("t/#", "bridge-b");
          return empty;
        });
  }

  @Test
  void aLateFirstConnectionStartsAtTheMillisecondOfTheFirstStart() throws Exception {
    RemoteGroups groups = start("t/#");
    long since = Long.parseLong(state.get("since-1 t/#"));
    var recovery = new GroupRecovery("t/#", GROUP, state, parts.warnings);
    publish("before", since - 1);
    publish("since", since);
    assertThat(recovery.createAt(hub, Instant.ofEpochMilli(since))).isTrue();
    assertThat(backlog()).singleElement().returns("since", Delivery::text).matches(recovery::admit);
    groups.create(hub);
    assertThat(state.get("since-1 t/#")).isEmpty();
  }

  @Test
  void aFailedAttemptMakesTheFirstConnectionLate() throws Exception {
    RemoteGroups groups = start("t/#");
    groups.unreachable();
    publish("missed", System.currentTimeMillis() + 60_000);
    groups.create(hub);
    assertThat(crossing(groups)).containsExactly("missed");
  }

  @Test
  void aClockThatWasNeverSetFetchesNoHistory() throws Exception {
    hub.publish("t/a", "history");
    state.put("since-1 t/#", "1000");
    RemoteGroups groups = start("t/#");
    groups.create(hub);
    hub.publish("t/a", "new");
    assertThat(hub.topics().describe("t/a").subscriptions().getFirst().consumers()).isZero();
    assertThat(crossing(groups)).containsExactly("new");
  }

  @ParameterizedTest
  @CsvSource({"one, continues with new messages, 0", "two, fetches the stored messages, 1"})
  void aLostGroupIsReportedAndFetchedOnlyFromAnotherBroker(String id, String text, int fetched)
      throws Exception {
    RemoteGroups groups = start("t/#");
    groups.create(hub);
    groups.recover(hub, "one");
    assertThat(parts.warnings.current()).isEmpty();
    hub.topics().deleteGroup("t/#", "bridge-b");
    publish("stored", System.currentTimeMillis() + 1);
    groups.recover(hub, id);
    assertThat(parts.warnings.current()).containsOnlyKeys("group-lost");
    assertThat(parts.warnings.current().get("group-lost")).contains("t/#", text);
    assertThat(crossing(groups)).hasSize(fetched);
  }

  @Test
  void aReplacedBrokerRepeatsNothingOfTheLastMillisecond() throws Exception {
    state.put("received-1 t/#", "5000");
    state.put("broker-1", "one");
    publish("crossed", 5_000);
    publish("crossed too", 5_000);
    RemoteGroups groups = start("t/#");
    groups.recover(hub, "two");
    publish("slow clock", 1);
    publish("fast clock", System.currentTimeMillis() + 3_600_000);
    long before = System.currentTimeMillis();
    assertThat(crossing(groups)).containsExactly("slow clock", "fast clock");
    groups.store();
    assertThat(Long.parseLong(state.get("received-1 t/#")))
        .isBetween(before, System.currentTimeMillis());
  }

  @Test
  void forgetsTheTimeOfAFormerPattern() {
    start("a", "b");
    start("b", "c");
    assertThat(state.names(GroupRecovery.RECEIVED_NOTE)).containsExactly("b", "c");
  }

  @Test
  void fetchesTheValuesThatNeitherTheBacklogNorALocalValueReplaces() throws Exception {
    retain(hub, "t/wanted", "v");
    retain(hub, "t/local", "v");
    hub.subscribe("t/#", GROUP).close();
    retain(hub, "t/waiting", "v");
    List<String> topics = new ArrayList<>();
    Sink sink =
        one -> {
          topics.add(one.topic());
          one.settled().run();
        };
    var copy = new RetainedCopy(state, parts.drops, sink::send, new CompletableFuture<>());
    start("t/#").fetchRetained(hub, copy, "t/local"::equals, () -> {});
    assertThat(topics).containsExactly("t/wanted");
  }

  @Test
  void keepsItsTokenUntilItIsShared() {
    List<Object> tokens = new ArrayList<>();
    BlipMQ remote =
        (BlipMQ)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {BlipMQ.class, ConnectionClaims.class},
                (_, _, arguments) -> tokens.add(arguments[0]));
    start().claim(remote);
    start("t/#").claim(remote);
    start("t/#").claim(remote);
    start("t/#").claimWithNewToken(remote);
    assertThat(tokens).hasSize(3).doesNotContain("");
    assertThat(tokens.get(1)).isEqualTo(tokens.get(0)).isNotEqualTo(tokens.get(2));
  }

  @ParameterizedTest
  @CsvSource({"false, group-unused, this broker", "true, remote-group-unused, the other broker"})
  void anUnusedGroupIsReportedUntilItIsDeleted(boolean remote, String code, String where)
      throws Exception {
    hub.subscribe("t/#", GROUP).close();
    ManualPauses pauses = new ManualPauses();
    new UnusedGroups(hub, "bridge-b", remote, parts.warnings).watch(List.of("gone", "t/#"), pauses);
    pauses.awaitPause();
    assertThat(parts.warnings.current().get(code))
        .contains("bridge-b of t/# is left", "journal of " + where)
        .endsWith(": blipmq unsub 't/#' --group bridge-b");
    hub.topics().deleteGroup("t/#", "bridge-b");
    pauses.step();
    assertThat(parts.warnings.current()).isEmpty();
    pauses.end();
  }
}
