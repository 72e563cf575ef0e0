package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.MemoryLog;
import io.blipmq.testkit.Configs;
import java.lang.ref.WeakReference;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A broker that keeps no history in memory. */
final class NoHistoryTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g").withPrefetch(2_000);
  private static final List<String> TEXTS =
      IntStream.range(0, 1_500).mapToObj(i -> "m" + i).toList();

  private static Engine engine(int historyMessages, boolean journaled) {
    BrokerConfig config = Configs.with(Engine.defaults(), "historyMessages", historyMessages);
    return journaled ? Engine.on(config, new MemoryLog()) : Engine.inMemory(config);
  }

  private static void publish(Engine engine, Function<String, Message> message) {
    TEXTS.forEach(text -> engine.publish("t", message.apply(text)).confirmed());
    engine.advance(Duration.ofSeconds(1));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyExistingSubscriptionsGetQos0Messages(boolean journaled) {
    Engine engine = engine(BrokerConfig.NO_HISTORY, journaled);
    var early = engine.reader("#", SubscribeOptions.group("early").withPrefetch(2_000));
    publish(engine, Engine::qos0);
    var late = engine.reader("t", GROUP);
    engine.publish("t", Engine.qos0("last"));
    assertThat(late.texts()).containsExactly("last");
    assertThat(early.texts()).hasSize(TEXTS.size() + 1).startsWith("m0").endsWith("last");
  }

  @Test
  void theJournalStillHasQos1Messages() {
    Engine engine = engine(BrokerConfig.NO_HISTORY, true);
    publish(engine, Message::of);
    var late = engine.reader("t", GROUP);
    List<String> texts =
        IntStream.range(0, 20).mapToObj(i -> late.texts()).flatMap(List::stream).toList();
    assertThat(texts).isEqualTo(TEXTS);
  }

  @Test
  void aTopicsOwnRetentionStillApplies() {
    Engine engine = engine(BrokerConfig.NO_HISTORY, false);
    engine
        .broker
        .admin()
        .create("t", TopicOptions.defaults().withRetention(Retention.ofMessages(1)));
    publish(engine, Engine::qos0);
    assertThat(engine.reader("t", GROUP).texts()).containsExactly(TEXTS.getLast());
  }

  @Test
  void aCapacityOfZeroLimitsOnlyTheBytes() {
    Engine engine = engine(0, false);
    publish(engine, Engine::qos0);
    assertThat(engine.reader("t", GROUP).texts()).isEqualTo(TEXTS);
  }

  @ParameterizedTest
  @CsvSource({"false, false", "false, true", "true, false", "true, true"})
  void messagesThatNoLongerCountLeaveTheHeap(boolean journaled, boolean purged) {
    Engine engine = engine(purged ? 1_024 : BrokerConfig.NO_HISTORY, journaled);
    var reader = engine.reader("t", GROUP);
    for (int round = 0; round < 2; round++) {
      engine.publish("t", Engine.qos0("a"));
      engine.publish("t", Engine.qos0("b"));
      Partition partition = engine.topics().require("t").partitions().getFirst();
      var chunk = new WeakReference<>(partition.resume(partition.visible() - 1).chunk());
      engine.advance(Duration.ofSeconds(2));
      assertThat(chunk.refersTo(null)).isFalse();
      assertThat(reader.texts()).containsExactly("a", "b");
      if (purged) {
        engine.broker.admin().purge("t");
      }
      engine.advance(Duration.ofSeconds(2));
      await()
          .until(() -> {
            System.gc();
            return chunk.refersTo(null);
          });
    }
  }
}
