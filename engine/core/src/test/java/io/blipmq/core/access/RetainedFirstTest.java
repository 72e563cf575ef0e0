package io.blipmq.core.access;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.core.Engine;
import io.blipmq.core.delivery.Disposition;
import io.blipmq.core.embedded.EmbeddedBroker;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A subscriber gets the current values, then the changes, and the values again after a gap. */
final class RetainedFirstTest {
  private Engine engine = Engine.journaled();
  private final Page page = new Page(unnamed().withRetained(), "f/#");

  private void set(String topic, String value) {
    engine.publish("f/" + topic, Message.builder(value).retained().build());
  }

  @Test
  void aPlainCutRepeatsNoValue() {
    set("a", "1");
    set("b", "2");
    assertThat(page.connect(engine).read()).containsExactly("SYNCING", "f/a=1", "f/b=2", "SYNCED");
    page.cut();
    set("a", "3");
    assertThat(page.connect(engine).read()).containsExactly("3");
  }

  @Test
  void aScanThatIsCutIsRepeatedAfterTheChanges() {
    set("a", "1");
    set("b", "2");
    assertThat(page.connect(engine).read(1)).containsExactly("SYNCING", "f/a=1");
    page.cut();
    set("a", "3");
    assertThat(page.connect(engine).read())
        .containsExactly("3", "SYNCING", "f/a=3", "f/b=2", "SYNCED");
  }

  @Test
  void itIsInSyncOnlyAfterAValueThatTheScanLeftToTheChanges() {
    set("a", "1");
    set("b", "2");
    assertThat(page.connect(engine).read(0)).isEmpty();
    set("b", "3");
    set("b", "4");
    assertThat(page.read()).containsExactly("SYNCING", "f/a=1", "3", "4", "SYNCED");
  }

  @Test
  void afterACrashNoOlderChangeFollowsTheValue() {
    page.connect(engine).read();
    set("a", "1");
    set("a", "2");
    engine = engine.restart();
    assertThat(page.connect(engine).read())
        .containsExactly("GAP?", "1", "2", "SYNCING", "f/a=2", "SYNCED");
  }

  @Test
  void aCutRightAfterAGapStillLeadsToAScan() {
    page.connect(engine).read();
    set("a", "1");
    engine.broker.admin().purge("f/a");
    set("b", "2");
    set("b", "3");
    assertThat(page.read(1)).containsExactly("GAP", "2");
    assertThat(page.reconnect().read()).containsExactly("3", "SYNCING", "f/a=1", "f/b=3", "SYNCED");
  }

  @Test
  void aValueThatAnAdministratorClearsLeadsToAScan() {
    engine = Engine.inMemory();
    set("a", "1");
    set("b", "2");
    set("c", "3");
    page.connect(engine).read();
    clear("f/a");
    assertThat(page.read()).containsExactly("SYNCING", "f/b=2", "f/c=3", "SYNCED");
    page.heartbeat();
    assertThat(page.reconnect().read()).isEmpty();
    page.cut();
    clear("f/b");
    assertThat(page.connect(engine).read()).containsExactly("SYNCING", "f/c=3", "SYNCED");
    clear("f/c");
    page.heartbeat();
    assertThat(page.reconnect().read()).containsExactly("SYNCING", "SYNCED");
  }

  @Test
  void clearingAnExpiredValueLeadsToAScan() {
    long now = engine.services().millis();
    for (String topic : List.of("f/a", "f/b", "f/c")) {
      engine.publish(
          topic, Message.builder("1").retained().createdMillis(now).ttlMillis(2_000).build());
    }
    page.connect(engine).read();
    for (int i = 0; i < 10; i++) {
      engine.advance(Duration.ofSeconds(1));
    }
    var admin = engine.broker.admin().clients();
    assertThat(admin.retained("#", "")).isEmpty();
    admin.clearRetained("f/#", Instant.MAX, true);
    admin.clearRetained("other/#", Instant.MAX, false);
    assertThat(page.read()).isEmpty();

    clear("f/a");
    assertThat(page.read()).containsExactly("SYNCING", "SYNCED");
    assertThat(admin.clearRetained("f/a")).isFalse();
    set("c", "");
    page.read();
    assertThat(admin.clearRetained("f/c")).isFalse();
    admin.clearRetained("f/#", Instant.MAX, false);
    assertThat(page.read()).containsExactly("SYNCING", "SYNCED");
  }

  private void clear(String topic) {
    assertThat(engine.broker.admin().clients().clearRetained(topic)).isTrue();
  }

  @Test
  void moreValuesThanCreditAndPatternsThatOverlap() {
    for (int i = 0; i < 2_100; i++) {
      set("" + i, "v");
    }
    Page both = new Page(unnamed().withRetained(), "f/1", "f/#").connect(engine);
    assertThat(both.read()).hasSize(2_102).doesNotHaveDuplicates().endsWith("SYNCED");
    Page none = new Page(unnamed().withRetained().withFilter("key == 'k'"), "f/#").connect(engine);
    assertThat(none.read()).containsExactly("SYNCING", "SYNCED");
  }

  @Test
  void itCannotReplayToo() {
    Page replay = new Page(unnamed().withRetained().from(StartPosition.earliest()), "f/#");
    assertThatThrownBy(() -> replay.connect(engine))
        .isInstanceOf(BlipException.InvalidRequest.class);
  }

  @Test
  void aDuplicateDoesNotBringAnOldValueBack() {
    Message first = Message.builder("1").retained().dedupId("first").build();
    engine.publish("f/a", first);
    set("a", "2");
    engine.publish("f/a", first);
    assertThat(page.connect(engine).read()).containsExactly("SYNCING", "f/a=2", "SYNCED");
    assertThat(page.connect(engine.restart()).read()).endsWith("SYNCING", "f/a=2", "SYNCED");
  }

  @Test
  void aValueThatWasCreatedLongBeforeItsReceiptIsScanned() {
    engine.publish(
        "f/a",
        Message.builder("1").retained().ttlFromReceipt().createdMillis(1).ttlMillis(9_000).build());
    assertThat(page.connect(engine).read()).containsExactly("SYNCING", "f/a=1", "SYNCED");
  }

  @Test
  void theCurrentValuesFollowAnOutdatedDeadLetter() {
    engine = Engine.inMemory();
    var failing = engine.reader("f/a", unnamed());
    set("a", "old");
    failing.poll();
    failing.consumer.settle(1, 0, 0, new Disposition.Reject(""));
    set("a", "new");
    page.connect(engine).read();

    engine.broker.admin().resendDeadLetters("f/a", "unnamed");

    assertThat(page.read()).containsExactly("old", "SYNCING", "f/a=new", "SYNCED");
  }

  @Test
  void aDelayedValueIsRefusedAndTheOldOneStays() {
    set("a", "old");
    var delayed = Message.builder("next").retained().delayMillis(1_000).build();
    assertThatThrownBy(() -> new EmbeddedBroker(engine.broker).topic("f/a").publish(delayed))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("cannot be delayed");
    assertThat(engine.broker.retained().value("f/a").confirmed().text()).isEqualTo("old");
  }

  @Test
  void theValueOfADeletedTopicIsGoneAfterARestart() {
    set("a", "old");
    engine.broker.admin().delete("f/a");
    engine.settle();
    assertThat(engine.restart().broker.retained().value("f/a").confirmed()).isNull();
  }
}
