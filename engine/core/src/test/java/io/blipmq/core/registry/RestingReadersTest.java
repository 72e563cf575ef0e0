package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.ManualTime;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.topic.TopicRow;
import io.blipmq.core.topic.memory.StateBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The positions of groups and persistent sessions in resting topics. */
class RestingReadersTest {
  private static final String ALL = "orders/#";
  private static final String TOPIC = "orders/1";
  private static final SubscribeOptions SHIPPING = SubscribeOptions.group("shipping");

  private final BrokerConfig config = BrokerConfig.defaults(4 << 20);
  private final ManualTime time = new ManualTime(1);
  private MemoryLog log = new MemoryLog();
  private Engine engine = Engine.on(config, log, time);

  @BeforeEach
  void gatherACrowd() {
    for (int i = 0; i < 200; i++) {
      engine.broker.admin().create("crowd/" + i, TopicOptions.defaults());
    }
  }

  private void publish(String topic, int number, long createdMillis) {
    engine
        .publish(topic, Message.builder("" + number).createdMillis(createdMillis).build())
        .confirmed();
  }

  /** Publishes a message every millisecond; returns the time of the one before the last. */
  private StartPosition publishAndRest(int messages) {
    for (int i = 0; i < messages; i++) {
      engine.advance(Duration.ofMillis(1));
      publish(TOPIC, i, time.wall().toEpochMilli());
    }
    var nextToLast = new StartPosition.Time(time.wall().minusMillis(1));
    rest();
    return nextToLast;
  }

  private void rest() {
    IntStream.range(0, 15).forEach(_ -> engine.advance(Duration.ofSeconds(1)));
    assertThat(engine.topics().entry(TOPIC)).isInstanceOf(TopicRow.class);
  }

  private void kill(boolean checkpoint) {
    engine.settle();
    engine.checkpoint().begin(checkpoint);
    while (engine.checkpoint().isUnderWay()) {
      engine.advance(Duration.ofMillis(5));
    }
    log = log.crashAfterCheckpoint();
    engine = Engine.on(config, log, time);
  }

  private List<Integer> drain(Engine.Reader reader) {
    List<Integer> all = new ArrayList<>();
    for (int empty = 0; empty < 5; ) {
      List<Engine.Got> got = reader.poll();
      reader.ackAll(got);
      reader.consumer.addCredit(got.size(), 0);
      got.forEach(one -> all.add(Integer.valueOf(one.text())));
      engine.advance(Duration.ofMillis(2));
      empty = got.isEmpty() ? empty + 1 : 0;
    }
    reader.close();
    engine.broker.checkInvariants();
    return all;
  }

  @ParameterizedTest
  @CsvSource({"5, false", "5, true", "40, false", "40, true"})
  void aSeekToATimeSurvivesAKill(int messages, boolean checkpoint) {
    engine.reader(ALL, SHIPPING).close();
    engine.broker.admin().seek(ALL, "shipping", publishAndRest(messages));

    kill(checkpoint);

    assertThat(drain(engine.reader(ALL, SHIPPING))).containsExactly(messages - 2, messages - 1);
  }

  @ParameterizedTest
  @CsvSource({"5, false", "5, true", "40, false", "40, true"})
  void aStartAtATimeSurvivesAKill(int messages, boolean checkpoint) {
    engine.reader(ALL, SHIPPING.from(publishAndRest(messages))).close();

    kill(checkpoint);

    assertThat(drain(engine.reader(ALL, SHIPPING))).containsExactly(messages - 2, messages - 1);
  }

  @ParameterizedTest
  @ValueSource(strings = {ALL, TOPIC})
  void theLagLeavesOutTheMessagesBeforeTheTime(String pattern) {
    engine.reader(pattern, SHIPPING.from(publishAndRest(5))).close();

    assertThat(engine.broker.lag(pattern, "shipping")).isEqualTo(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {ALL, TOPIC})
  void aTimeInTheFutureHoldsUntilItsFirstMessage(String pattern) {
    var ignored = publishAndRest(1);
    var future = new StartPosition.Time(time.wall().plusSeconds(3_600));
    long millis = future.time().toEpochMilli();
    engine.reader(pattern, SHIPPING.from(future)).close();
    kill(true);
    publish(TOPIC, 1, millis - 1);
    publish(TOPIC, 2, millis);
    assertThat(drain(engine.reader(pattern, SHIPPING))).containsExactly(2);

    kill(false);
    publish(TOPIC, 3, millis - 1);

    assertThat(drain(engine.reader(pattern, SHIPPING))).containsExactly(3);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTopicRestsWithHundredsOfSessionsThatEachKeepTheirPosition(boolean checkpoint) {
    IntStream.range(0, 100).forEach(i -> engine.setReader("early" + i, ALL).close());
    var ignored = publishAndRest(2);
    IntStream.range(0, 100).forEach(i -> engine.setReader("late" + i, ALL).close());
    assertThat(engine.topics().entry(TOPIC)).isInstanceOf(TopicRow.class);
    assertThat(drain(engine.setReader("early70"))).containsExactly(0, 1);
    publish(TOPIC, 2, time.wall().toEpochMilli());
    rest();

    kill(checkpoint);

    assertThat(drain(engine.setReader("early70"))).containsExactly(2);
    assertThat(drain(engine.setReader("early71"))).containsExactly(0, 1, 2);
    assertThat(drain(engine.setReader("late99"))).containsExactly(2);
  }

  @Test
  @Tag("slow")
  void positionsAreCountedAndASessionIsRefusedOnceTheyDoNotFit() {
    engine.reader(ALL, SHIPPING).close();
    IntStream.range(0, 500).forEach(i -> publish("orders/" + i, i, time.wall().toEpochMilli()));
    IntStream.range(0, 15).forEach(_ -> engine.advance(Duration.ofSeconds(1)));
    List<String> admitted = new ArrayList<>();

    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1_000; i++) {
                engine.setReader("device" + i, ALL).close();
                admitted.add("device" + i);
              }
            })
        .isInstanceOf(BlipException.QueueFull.class);

    StateBudget state = engine.broker.budget().state();
    assertThat(admitted).hasSizeGreaterThan(100);
    assertThat(state.usedBytes()).isLessThan(state.overdraftBytes());
    assertThat(engine.broker.lag(ALL, "shipping")).isEqualTo(500);
  }
}
