package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Confirmation;
import io.blipmq.api.DedupStats;
import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.Routing;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Answer;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Deduplication by an application's own id. */
class DeduplicationTest {
  private static final Duration WINDOW = Duration.ofMinutes(2);

  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(BrokerConfig.defaults(1 << 20), log);

  private static Message id(String id) {
    return Message.builder(id).dedupId(id).build();
  }

  private boolean stores(Message... messages) {
    return engine.publish("t", messages).confirmed().offset() != Confirmation.UNKNOWN_OFFSET;
  }

  private List<String> stored(String topic) {
    return engine
        .reader(topic, SubscribeOptions.unnamed().from(new StartPosition.Earliest()))
        .texts();
  }

  private DedupStats stats() {
    return engine.broker.stats().dedup();
  }

  private void restart() {
    log = log.crashAfterCheckpoint();
    engine = Engine.on(engine.config, log, engine.time);
  }

  private void checkpoint() {
    engine.checkpoint().begin(true);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
  }

  @Test
  void anIdCountsForOneTopicWithAllItsPartitions() {
    engine.broker.admin().create("t", TopicOptions.defaults().withPartitions(2));
    assertThat(stores(id("a"))).isTrue();
    assertThat(stores(id("a"))).isFalse();
    engine.publish("u", id("a"));
    assertThat(stored("t")).containsExactly("a");
    assertThat(stored("u")).containsExactly("a");
    assertThat(stats()).isEqualTo(new DedupStats(1, 2, 0));
  }

  @Test
  void theWindowBeginsWhenTheBrokerReceivesTheOriginal() {
    Message old = id("a").toBuilder().createdMillis(1).build();
    engine.publish("t", old);
    engine.advance(WINDOW.minusMillis(1));
    restart();
    assertThat(stores(old)).isFalse();
    engine.advance(Duration.ofMillis(1));
    assertThat(stores(old)).isTrue();
  }

  @Test
  void aDuplicateIsConfirmedAfterItsOriginal() {
    Answer original = engine.send("t", id("a"));
    Answer duplicate = engine.send("t", id("a"));
    while (original.isOpen()) {
      assertThat(duplicate.isOpen()).isTrue();
      log.answer();
    }
    engine.settle();
    assertThat(duplicate.confirmed().durability()).isEqualTo(Durability.LOG);
  }

  @Test
  void aRefusedOriginalTakesItsDuplicatesAlongAndFreesTheId() {
    engine
        .broker
        .admin()
        .create(
            "t", TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.BLOCK));
    engine.publish("t", "fills the topic");
    Answer original = engine.publish("t", id("a"));
    Answer duplicate = engine.publish("t", id("a"));
    assertThat(duplicate.isOpen()).isTrue();
    engine.advance(Duration.ofSeconds(31));
    assertThat(original.refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    assertThat(duplicate.refusal).isEqualTo(ErrorCode.QUEUE_FULL);
    engine.broker.admin().alter("t", TopicOptions.defaults());
    assertThat(stores(id("a"))).isTrue();
  }

  @Test
  void aUnitIsNewOrADuplicateAsAWhole() {
    assertThat(stores(id("a"), id("b"))).isTrue();
    assertThat(stores(id("a"), id("b"))).isFalse();
    assertThat(
            List.of(
                engine.publish("t", id("b"), id("c")),
                engine.publish("t", id("b"), Message.of("no id")),
                engine.publish("t", id("c"), id("c"))))
        .allMatch(answer -> answer.refusal == ErrorCode.INVALID_REQUEST);
    engine.publish("t", id("c"));
    assertThat(stored("t")).containsExactly("a", "b", "c");
  }

  @Test
  void theSequenceOfADuplicateOutlivesTheWindow() {
    var numbered = new Publication(List.of(id("a")), Durability.MEMORY, 0, 7, 1, Routing.byKey());
    engine.publish("t", id("a"));
    engine.broker.topic("t").publish(numbered, new Answer());
    engine.advance(WINDOW);
    restart();
    engine.broker.topic("t").publish(numbered, new Answer());
    engine.settle();
    assertThat(stored("t")).containsExactly("a");
  }

  @Test
  void aDelayedMessageCountsFromItsRelease() {
    engine.publish("t", id("a").toBuilder().delay(Duration.ofMinutes(1)).build());
    restart();
    assertThat(stores(id("a"))).isFalse();
    engine.advance(WINDOW);
    assertThat(stored("t")).containsExactly("a");
    restart();
    assertThat(stores(id("a"))).isFalse();
    engine.advance(WINDOW);
    assertThat(stores(id("a"))).isTrue();
  }

  @Test
  void deadLettersAreNeverDuplicates() {
    engine = Engine.inMemory();
    Reader reader = engine.reader("t", SubscribeOptions.group("g").withMaxRetries(0));
    engine.publish("t", id("a"));
    for (int i = 0; i < 3; i++) {
      reader.nack(reader.poll().getFirst(), 0);
      assertThat(engine.broker.admin().resendDeadLetters("t", "g")).isEqualTo(1);
    }
    assertThat(reader.texts()).containsExactly("a");
  }

  @Test
  void qosZeroAndEmptyIdsAreLeftAlone() {
    Message atMostOnce = id("a").toBuilder().qos(QoS.AT_MOST_ONCE).build();
    assertThat(List.of(atMostOnce, id("a"), atMostOnce, id(""), id(""))).allMatch(this::stores);
  }

  @Test
  void aWindowOfZeroTurnsItOff() {
    engine = Engine.on(Engine.defaults().withDedupWindow(Duration.ZERO), new MemoryLog());
    engine.send("t", id("a"));
    assertThat(stores(id("a"))).isTrue();
  }

  @Test
  void aTopicThatIsCreatedAgainKnowsNoIds() {
    engine.publish("t", id("a"));
    engine.broker.admin().delete("t");
    checkpoint();
    restart();
    assertThat(stores(id("a"))).isTrue();
  }

  @Test
  void theOldestIdsAreEvictedAlsoAtAStart() {
    for (int i = 0; i < 2_000; i++) {
      engine.publish("t", id("m" + i));
      engine.advance(Duration.ofMillis(1));
    }
    long kept = stats().ids();
    assertThat(kept).isBetween(500L, 1_000L).isEqualTo(2_000 - stats().evicted());
    restart();
    assertThat(stats().ids()).isEqualTo(kept);
    checkpoint();
    restart();
    assertThat(stats().ids()).isEqualTo(kept);
    assertThat(stores(id("m" + (2_000 - kept)))).isFalse();
    assertThat(stores(id("m0"))).isTrue();
  }

  @Test
  void idsCountAsMemoryUntilTheyExpire() {
    engine.publish("t", id("a"));
    engine.broker.admin().delete("t");
    assertThat(engine.broker.budget().usedBytes()).isPositive();
    engine.advance(WINDOW);
    assertThat(engine.broker.budget().usedBytes()).isZero();
  }

  @Test
  void aFollowerLearnsIdsAndLetsThemExpire() {
    engine.publish("t", id("old"));
    engine.advance(WINDOW.dividedBy(2));
    engine.publish("t", id("new"));
    MemoryLog following =
        MemoryLog.following(reader -> {
          log.records().forEach(record -> reader.read(record, 64));
          engine.time.advance(WINDOW.dividedBy(2));
          reader.pause();
        });
    engine = Engine.on(engine.config, following, engine.time);
    assertThat(stats().ids()).isEqualTo(1);
    assertThat(stores(id("new"))).isFalse();
  }

  @Test
  void publishersThatRaceStoreEachIdOnce() throws InterruptedException {
    engine = Engine.inMemory();
    List<Thread> publishers = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      publishers.add(
          Thread.ofPlatform()
              .start(() -> IntStream.range(0, 2_000).forEach(n -> engine.send("t", id("m" + n)))));
    }
    for (Thread publisher : publishers) {
      publisher.join();
    }
    assertThat(engine.broker.stats().published()).isEqualTo(2_000);
    assertThat(stats()).isEqualTo(new DedupStats(6_000, 2_000, 0));
  }
}
