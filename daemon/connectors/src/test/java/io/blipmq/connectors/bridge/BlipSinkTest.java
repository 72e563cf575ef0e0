package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BlipSinkTest {
  @Test
  void keepsTheOrderThroughAFullTopicAndRefusesOnlyWhatCannotGo() throws Exception {
    CompletableFuture<String> ended = new CompletableFuture<>();
    CompletableFuture<String> refused = new CompletableFuture<>();
    SubscribeOptions narrow =
        SubscribeOptions.group("g").withCapacity(10).withOverflow(OverflowPolicy.FAIL);
    try (BlipMQ broker = BlipMQ.open();
        Consumer reader = broker.subscribe("t", narrow)) {
      BlipSink sink = new BlipSink(broker, new Warnings("b"), ended);
      for (int i = 0; i < 100; i++) {
        sink.send(new Incoming("t", Message.of("" + i), i, () -> {}, refused::complete));
        if (i == 50) {
          Message bad = Message.builder("x").header(Message.DELIVER_AT, "never").build();
          sink.send(new Incoming("t", bad, bad, () -> {}, refused::complete));
        }
      }
      for (int i = 0; i < 100; i++) {
        Delivery next = reader.receive(Duration.ofSeconds(50)).orElseThrow();
        assertThat(next.text()).isEqualTo("" + i);
        reader.ack(next);
      }
      assertThat(refused.join()).contains("'never' is not a time");
      assertThat(ended).isNotDone();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void delaysOnlyTheDelayedMessageOfARound(int delayed) throws Exception {
    CountDownLatch settled = new CountDownLatch(3);
    try (BlipMQ broker = BlipMQ.open();
        Consumer reader = broker.subscribe("t", SubscribeOptions.group("g"))) {
      BlipSink sink = new BlipSink(broker, new Warnings("b"), new CompletableFuture<>());
      // The sink's lock keeps its thread from starting a round until all three wait.
      synchronized (sink) {
        for (int i = 0; i < 3; i++) {
          Message one = Message.builder("" + i).delayMillis(i == delayed ? 3_600_000 : 0).build();
          sink.send(new Incoming("t", one, i, settled::countDown, reason -> {}));
        }
      }
      settled.await();
      broker.topic("t").publish("end");

      List<String> expected = new ArrayList<>(List.of("0", "1", "2", "end"));
      expected.remove(delayed);
      for (String text : expected) {
        assertThat(reader.receive(Duration.ofSeconds(50)).orElseThrow().text()).isEqualTo(text);
      }
    }
  }
}
