package io.blipmq.connectors.bridge;

import static io.blipmq.connectors.bridge.BridgeParts.LONG;
import static io.blipmq.connectors.bridge.BridgeParts.await;
import static io.blipmq.connectors.bridge.BridgeParts.flagged;
import static io.blipmq.connectors.bridge.BridgeParts.retain;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Gap;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class MirrorWriterTest {
  private final BridgeParts parts = new BridgeParts();
  private final BlipMQ local = parts.local;
  private final long now = System.currentTimeMillis();
  private final MirrorWriter writer =
      new MirrorWriter("b", local, parts.state, parts.drops, parts.counters);

  @AfterEach
  void close() {
    parts.close();
  }

  private void live(String topic, Message.Builder message) {
    writer.write(new Delivery(topic, 0, 0, 1, message.build()));
  }

  /** Writes a value from the source's set of retained values. */
  private void value(String topic, Message.Builder message) {
    writer.write(new Delivery(topic, 0, 0, 0, message.build()));
  }

  private static Message.Builder crossed(int bridges, Message.Builder message) {
    return message.header(Forwarder.PASSED, "b ".repeat(bridges).trim());
  }

  private void fill(String topic, WhenFull policy) throws InterruptedException {
    local
        .topics()
        .create(topic, TopicOptions.defaults().withRetention(Retention.ofMessages(1), policy));
    retain(local, topic, "old");
  }

  @Test
  void copiesEveryMessageAndRetainsOnlyValues() throws Exception {
    Consumer reader = local.subscribe("t", SubscribeOptions.unnamed());
    value("t", Message.builder("a").qos(QoS.AT_MOST_ONCE));
    live("t", flagged("b").dedupId("same"));
    live("t", Message.builder("c").dedupId("same"));
    live("t", Message.builder("").qos(QoS.AT_MOST_ONCE));
    writer.finish();
    writer.finish();
    assertThat(reader.receiveBatch(9, LONG))
        .extracting(one -> one.text() + " " + one.message().qos())
        .containsExactly("a AT_LEAST_ONCE", "b AT_LEAST_ONCE", "c AT_LEAST_ONCE", " AT_MOST_ONCE");
    assertThat(parts.values()).isEqualTo(Map.of("t", "b"));
    assertThat(parts.counters.forwarded().sum()).isEqualTo(4);
  }

  @Test
  void aValueIsPublishedAgainOnlyIfItDiffers() {
    List<Message.Builder> others =
        List.of(
            flagged("w").createdMillis(now),
            flagged("v").createdMillis(now - 1),
            flagged("v").createdMillis(now).key("k"),
            flagged("v").createdMillis(now).header("h", "1"),
            flagged("v").createdMillis(now).ttl(Duration.ofHours(1)));
    for (Message.Builder other : others) {
      value("t", flagged("v").createdMillis(now));
      value("t", other);
      value("t", other);
      writer.finish();
      assertThat(parts.counters.forwarded().sumThenReset()).isEqualTo(2);
    }
  }

  @Test
  void anEmptyValueRemovesTheLocalOneWithoutAMessage() {
    List.of("t/a", "t/b", "own").forEach(topic -> value(topic, flagged("v")));
    value("t/a", flagged(""));
    value("t/none", flagged(""));
    assertThat(writer.topicsWithValue(List.of("t/#", "x"))).containsExactly("t/b");
    assertThat(parts.counters.forwarded().sum()).isEqualTo(3);
  }

  @Test
  void aLoopingMessageIsAGapAndLeavesNoOutdatedValue() throws Exception {
    List<Gap> gaps = new CopyOnWriteArrayList<>();
    local.subscribe("t", SubscribeOptions.unnamed().withGapListener(gaps::add)).listen(_ -> {});
    live("t", crossed(15, flagged("a")));
    live("t", crossed(16, Message.builder("b")));
    assertThat(parts.values()).containsEntry("t", "a");
    await().until(() -> !gaps.isEmpty());
    live("t", crossed(16, flagged("c")));
    assertThat(writer.topicsWithValue(List.of("#"))).isEmpty();
    assertThat(parts.counters.refused().sum()).isEqualTo(2);
    assertThat(parts.warnings.current().get("message-dropped"))
        .contains("mirror each other", "so far: 2", "Correct the message");
  }

  @Test
  void onlyACurrentValueIsTriedAgainOnceThereIsRoom() throws Exception {
    for (String topic : List.of("owed", "full", "removed", "replaced")) {
      fill(topic, WhenFull.FAIL);
      live(topic, flagged("new"));
      live(topic, Message.builder("ordinary"));
    }
    assertThat(parts.values()).isEmpty();
    assertThat(parts.warnings.current().get("message-dropped")).contains("so far: 8", "more room");
    writer.remove("removed");
    live("replaced", crossed(16, flagged("newer")));
    List.of("owed", "removed", "replaced").forEach(local.admin()::purge);
    writer.finish();
    assertThat(parts.values()).isEqualTo(Map.of("owed", "new"));
    parts.state.host().orElseThrow().removeRetained("owed");
    assertThat(writer.topicsWithValue(List.of("#"))).containsExactly("full");
  }

  @Test
  void keepsEightMebibytesOfValuesThatFoundNoRoom() throws Exception {
    var large = Message.builder(new byte[(512 << 10) - Message.of("").memoryBytes()]);
    for (int i = 0; i <= 16; i++) {
      fill("t" + i, WhenFull.FAIL);
      value("t" + i, large);
    }
    assertThat(writer.topicsWithValue(List.of("#"))).hasSize(16).doesNotContain("t16");
    writer.remove("t0");
    value("t16", large);
    assertThat(writer.topicsWithValue(List.of("#"))).hasSize(16).contains("t16");
  }

  @Test
  @Tag("slow")
  void waitsForAFullTopicOnlyOnce() throws Exception {
    fill("t", WhenFull.BLOCK);
    long start = System.nanoTime();
    // A second for each message would exceed the test's timeout.
    for (int i = 0; i < 200; i++) {
      live("t", Message.builder("m"));
    }
    assertThat(System.nanoTime() - start).isGreaterThan(500_000_000);
    assertThat(parts.drops.count()).isEqualTo(200);
  }
}
