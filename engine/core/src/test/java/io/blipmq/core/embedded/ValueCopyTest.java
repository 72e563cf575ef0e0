package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.Engine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A subscriber with removals ends with the broker's value, despite delays and partitions. */
final class ValueCopyTest {
  private static final SubscribeOptions COPY = SubscribeOptions.unnamed().withRemovals();

  private final Engine engine = Engine.inMemory();
  private final BlipMQ bus = new EmbeddedBroker(engine.broker);

  private void set(String text) {
    engine.publish("t", Message.builder(text).retained().build());
  }

  private List<String> readForSeconds(Consumer consumer, int seconds) throws InterruptedException {
    List<String> texts = new ArrayList<>();
    for (int i = 0; i < seconds; i++) {
      engine.advance(Duration.ofSeconds(1));
      for (Optional<Delivery> next = consumer.receive(Duration.ZERO);
          next.isPresent();
          next = consumer.receive(Duration.ZERO)) {
        texts.add(next.get().text());
        consumer.ack(next.get());
      }
    }
    return texts;
  }

  private Consumer synced() throws InterruptedException {
    Consumer consumer = bus.subscribe("t", COPY);
    readForSeconds(consumer, 1);
    return consumer;
  }

  @Test
  void aDelayedChangeThatIsNotTheValueIsCorrected() throws Exception {
    Consumer copy = synced();
    var stored = Message.builder("old").header(BrokerTables.WAS_RETAINED, "1").delayMillis(2_000);
    engine.publish("t", stored.build());
    set("new");
    assertThat(readForSeconds(copy, 5)).contains("old").endsWith("new");
  }

  @Test
  void deletingTheTopicClearsItsValue() throws Exception {
    set("old");
    Consumer copy = bus.subscribe("#", COPY);
    assertThat(readForSeconds(copy, 1)).containsExactly("old");
    bus.topics().delete("t");
    assertThat(readForSeconds(copy, 1)).containsExactly("");
    assertThat(readForSeconds(bus.subscribe("#", COPY), 1)).isEmpty();
  }

  private void deadLetter(Message.Builder value) throws InterruptedException {
    try (Consumer failing = bus.subscribe("t", SubscribeOptions.unnamed())) {
      engine.publish("t", value.retained().build());
      failing.reject(failing.receive(), "failed");
    }
  }

  @ParameterizedTest
  @CsvSource({"old, new", "'', new", "old, ''"})
  void aResentValueThatWasReplacedIsCorrected(String resent, String newer) throws Exception {
    deadLetter(Message.builder(resent));
    set(newer);
    Consumer copy = synced();
    Consumer plain = bus.subscribe("t", SubscribeOptions.unnamed().withRetained());
    readForSeconds(plain, 1);
    engine.broker.admin().resendDeadLetters("t", "unnamed");
    assertThat(readForSeconds(copy, 5)).containsExactly(resent, newer);
    assertThat(readForSeconds(plain, 5)).containsExactly(resent, newer);
  }

  @Test
  void aResentValueIsNotRetriedAfterTheCurrentOne() throws Exception {
    deadLetter(Message.builder("old"));
    set("new");
    Consumer copy = synced();
    engine.broker.admin().resendDeadLetters("t", "unnamed");
    assertThat(copy.receive().text()).isEqualTo("old");
    assertThat(readForSeconds(copy, 120)).endsWith("new");
  }

  @Test
  void valuesInSeveralPartitionsKeepTheirOrder() throws Exception {
    bus.topics().create("t", TopicOptions.defaults().withPartitions(3));
    Consumer copy = synced();
    List<String> values = List.of("1", "2", "3", "4", "5", "6", "7");
    values.forEach(text -> set(text));
    assertThat(readForSeconds(copy, 1)).isEqualTo(values);
  }

  @Test
  void removalsNeedAllPartitions() {
    assertThatThrownBy(() -> bus.subscribe("t", COPY.withPartitions(0)))
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining("partitions");
  }
}
