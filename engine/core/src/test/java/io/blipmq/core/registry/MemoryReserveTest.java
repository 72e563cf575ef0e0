package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Got;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.topic.table.Table;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The room that stays for devices when something else has filled the memory. */
class MemoryReserveTest {
  private static final int LIMIT = 4 << 20;
  private static final BrokerConfig CONFIG = BrokerConfig.defaults(LIMIT);

  private Engine engine = Engine.on(CONFIG, new MemoryLog());

  private void publish(String topic, int bytes, QoS qos) {
    engine.publish(topic, Message.builder(new byte[bytes]).qos(qos).build()).confirmed();
  }

  private void publishToEach(String prefix, int topics, int bytes, QoS qos) {
    for (int i = 0; i < topics; i++) {
      publish(prefix + i, bytes, qos);
    }
  }

  private long used() {
    return engine.broker.stats().memoryBytes();
  }

  private List<Got> drain(Reader reader) {
    List<Got> all = new ArrayList<>();
    while (true) {
      int signals = reader.signals;
      List<Got> got = reader.poll();
      reader.consumer.addCredit(got.size(), 0);
      got.stream().filter(one -> one.message().qos() == QoS.AT_LEAST_ONCE).forEach(reader::ack);
      if (got.isEmpty() && reader.signals == signals) {
        return all;
      }
      all.addAll(got);
    }
  }

  private List<Got> history(String topic) {
    Reader late =
        engine.reader(topic, SubscribeOptions.unnamed().from(new StartPosition.Earliest()));
    List<Got> all = drain(late);
    late.close();
    return all;
  }

  private void retainInEach(int topics) {
    for (int i = 0; i < topics; i++) {
      engine.publish("house/" + i, Message.builder(new byte[200]).retained().build()).confirmed();
    }
  }

  /** Replaces retained values, many times as much as the reserve holds. */
  private void assertUpdatesPass(Reader prompt) {
    for (int round = 0; round < 20; round++) {
      retainInEach(50);
      assertThat(drain(prompt)).hasSize(50);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "false, 19000", "false, 19300", "false, 19600", "false, 20000", "false, 20200",
    "true, 19000", "true, 19300", "true, 19600", "true, 20000", "true, 20200"
  })
  void aStalledViewerAndNewTopicsLeaveRoomForDevices(boolean crowded, int imageBytes) {
    retainInEach(50);
    Reader prompt = engine.setReader("", "house/#");
    drain(prompt);
    Reader viewer = engine.setReader("", "camera/#");
    for (int i = 0; i < 140; i++) {
      publish("camera/door", imageBytes, QoS.AT_LEAST_ONCE);
      viewer.poll();
    }
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 100_000; i++) {
                String name = crowded ? "reply/" + i : "reply/" + i / 100 + "/" + i;
                publish(name + "x".repeat(100), 1, QoS.AT_LEAST_ONCE);
                engine.time.advance(Duration.ofMillis(1));
              }
            })
        .isInstanceOf(BlipException.QueueFull.class);
    assertThat(used()).isBetween((long) LIMIT, LIMIT / 100L * (crowded ? 105 : 112));
    assertThat(engine.broker.explainer().broker().findings())
        .extracting(Finding::title)
        .contains("Memory is short, and new topics may be refused");

    assertUpdatesPass(prompt);
    engine.broker.table("sessions").put("lamp", Message.of(new byte[300]), Table.NOBODY);
    engine.setReader("lamp", "house/#");
  }

  @Test
  void aMessageThatCanNeverFitLeavesItsTopicsHistory() {
    publish("log", 400, QoS.AT_MOST_ONCE);
    engine.broker.budget().state().take(LIMIT - 100_000);

    assertThat(engine.publish("log", Message.of(new byte[200_000])).refusal).isNotNull();

    engine.broker.budget().state().take(100_000 - LIMIT);
    assertThat(history("log")).hasSize(1);
  }

  @Test
  void readersThatExceedTheLimitDoNotTakeTheReserve() {
    retainInEach(300);
    Reader prompt = engine.setReader("", "house/#");
    drain(prompt);
    Message later =
        Message.builder(new byte[1_000]).qos(QoS.AT_MOST_ONCE).delay(Duration.ofDays(1)).build();
    while (engine.publish("later", later).refusal == null) {
      assertThat(used()).isLessThan(LIMIT);
    }
    for (int i = 0; used() < LIMIT + LIMIT / 16; i++) {
      engine.setReader("", "other/" + i + "/" + "x".repeat(200));
    }

    assertUpdatesPass(prompt);
  }

  @Test
  void theReserveStaysSmallWhenNobodyReads() {
    engine = Engine.inMemory(CONFIG);
    engine.reader("orders/#", SubscribeOptions.group("absent")).close();
    publishToEach("orders/", 100, 0, QoS.AT_LEAST_ONCE);
    for (int i = 0; i < 5_000; i++) {
      engine.publish("orders/" + i % 100, Message.of(new byte[i < 100 ? 1 : 1_000]));
      engine.publish("orders/0", Message.of(new byte[10_000]));
    }
    assertThat(used()).isBetween((long) LIMIT, LIMIT + LIMIT / 64L);
  }
}
