package io.blipmq.core.access;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A subscriber with removals learns of every value that ends without a message for it. */
final class RemovalsTest {
  private static final String FILTER = "key == 'eu'";

  private Engine engine = Engine.journaled();
  private final Page page = new Page(unnamed().withRemovals().withFilter(FILTER), "f/#");

  private Message.Builder value(String key, String text) {
    return Message.builder(text).key(key).retained().createdMillis(engine.services().millis());
  }

  private void set(String topic, String key, String text) {
    engine.publish("f/" + topic, value(key, text).build());
  }

  private List<String> readAfter(int seconds) {
    for (int i = 0; i < seconds; i++) {
      engine.advance(Duration.ofSeconds(1));
    }
    return page.read();
  }

  @Test
  void anExpiredValueIsRemovedOnlyForSubscribersThatAsk() {
    engine.publish("f/a", value("eu", "1").ttlMillis(10_000).build());
    engine.publish("f/b", value("us", "2").ttlMillis(10_000).build());
    Page plain = new Page(unnamed().withRetained(), "f/#").connect(engine);
    plain.read();
    assertThat(page.connect(engine).read()).containsExactly("SYNCING", "f/a=1", "SYNCED");
    assertThat(readAfter(9)).isEmpty();
    assertThat(readAfter(4)).containsExactly("f/a=");
    assertThat(plain.read()).isEmpty();
  }

  @Test
  void aValueThatLeavesTheFilterOrIsClearedIsRemovedOnce() {
    List.of("a", "b", "c").forEach(topic -> set(topic, "eu", "1"));
    page.connect(engine).read();
    set("a", "us", "2");
    set("a", "us", "3");
    engine.publish("f/b", Message.builder("").retained().build());
    assertThat(readAfter(1)).containsExactly("f/a=", "f/b=");
    set("c", "eu", "");
    assertThat(readAfter(1)).containsExactly("");
  }

  @Test
  void aRemovalNeitherPrecedesItsValueNorFollowsANewerOne() {
    page.connect(engine).read();
    set("a", "eu", "1");
    set("a", "us", "2");
    assertThat(readAfter(1)).containsExactly("1", "f/a=");
    set("a", "eu", "3");
    set("a", "us", "4");
    set("a", "eu", "5");
    assertThat(readAfter(1)).containsExactly("3", "5");
  }

  @Test
  void aRemovalWaitsForAValueThatTheJournalHasNotConfirmed() {
    page.connect(engine).read();
    set("a", "eu", "0");
    engine.send("f/a", value("eu", "1").build());
    engine.send("f/a", value("us", "2").qos(QoS.AT_MOST_ONCE).build());
    assertThat(page.readAtOnce()).containsExactly("0");
    assertThat(readAfter(1)).startsWith("1").endsWith("f/a=");
  }

  @Test
  void aValueThatLookedExpiredArrivesOnceTheClockIsCorrected() {
    var log = new MemoryLog();
    engine = Engine.on(engine.config, log);
    engine.publish("f/a", value("eu", "1").ttlMillis(60_000).build());
    MemoryLog stored = log.crash(0);
    engine.time.jumpWall(Duration.ofDays(1));
    engine = Engine.on(engine.config, stored, engine.time);
    assertThat(page.connect(engine).read()).containsExactly("SYNCING", "SYNCED");

    engine.time.jumpWall(Duration.ofDays(-1));
    assertThat(readAfter(2)).containsExactly("SYNCING", "f/a=1", "SYNCED");
  }

  @Test
  void aValueThatIsConfirmedAfterItsTopicsDeletionArrives() {
    set("a", "eu", "1");
    engine.send("f/a", value("eu", "2").build());
    engine.broker.admin().delete("f/a");
    assertThat(page.connect(engine).readAtOnce()).containsExactly("SYNCING");
    assertThat(readAfter(1)).containsExactly("f/a=2", "SYNCED");
  }

  @Test
  void everyResumeScans() {
    set("a", "eu", "1");
    set("b", "eu", "2");
    page.connect(engine).read();
    set("a", "us", "3");
    page.heartbeat();
    assertThat(page.reconnect().read()).containsExactly("SYNCING", "f/b=2", "SYNCED");
  }

  @Test
  void tooManyRemovalsBecomeAScan() {
    engine = Engine.inMemory(BrokerConfig.defaults(4 << 20));
    String name = "n".repeat(200);
    for (int i = 0; i < 200; i++) {
      set(name + i, "eu", "1");
    }
    set("stays", "eu", "1");
    page.connect(engine).read();
    for (int i = 0; i < 200; i++) {
      set(name + i, "us", "2");
    }
    assertThat(readAfter(1)).containsExactly("SYNCING", "f/stays=1", "SYNCED");
    set("stays", "us", "2");
    assertThat(readAfter(1)).containsExactly("f/stays=");
  }

  @Test
  void waitingRemovalsAreCountedUntilTheSubscriberLeaves() {
    set("a", "eu", "1");
    var budget = engine.services().budget();
    page.connect(engine).cut();
    long alone = budget.usedBytes();
    page.connect(engine).read();
    long connected = budget.usedBytes();
    engine.subscriptions().removals().ended("f/a", value("eu", "0").build(), null);
    assertThat(budget.usedBytes()).isGreaterThan(connected);
    page.cut();
    assertThat(budget.usedBytes()).isEqualTo(alone);
  }
}
