package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.topic.DeliverySource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A member of a tail that has finished a topic needs no cursor to see it expire. */
final class FinishedTopicTest {
  private final Engine engine = Engine.journaled();
  private Engine.Reader reader;

  @BeforeEach
  void joinATail() {
    engine.broker.admin().create("f/wide", TopicOptions.defaults().withPartitions(32));
    reader = engine.setReader("", "f/#");
  }

  private void useOnce(String topic, QoS qos) {
    long now = engine.services().millis();
    engine.publish(topic, Message.builder(topic).qos(qos).createdMillis(now).build());
    List<Engine.Got> got = reader.poll();
    assertThat(got).extracting(Engine.Got::text).containsExactly(topic);
    reader.ackAll(got);
  }

  private void expire(String topic) {
    for (Duration step : List.of(Duration.ofSeconds(2), Duration.ofDays(8), Duration.ofDays(1))) {
      engine.advance(step);
    }
    assertThat(engine.broker.hasTopic(topic)).isFalse();
  }

  @Test
  void theNextTopicInheritsNoCounters() {
    long empty = engine.broker.stats().memoryBytes();
    useOnce("f/old", QoS.AT_MOST_ONCE);
    useOnce("f/old", QoS.AT_LEAST_ONCE);
    expire("f/old");
    useOnce("f/new", QoS.AT_MOST_ONCE);
    assertThat(
            new SubscriptionReport(reader.consumer.subscription())
                .stats(engine.broker.topic("f/new")))
        .extracting(SubscriptionStats::delivered, SubscriptionStats::acknowledged)
        .containsExactly(1L, 0L);
    expire("f/new");
    assertThat(engine.broker.stats().memoryBytes()).isEqualTo(empty);
  }

  @Test
  void aConsumerThatReportsItsProgressLearnsThatTheTopicIsGone() {
    reader.consumer.expectReports();
    useOnce("f/old", QoS.AT_LEAST_ONCE);
    expire("f/old");
    List<String> gone = new ArrayList<>();
    reader.consumer.poll(
        new DeliverySink() {
          @Override
          public boolean accept(
              DeliverySource source, long offset, int attempt, QoS qos, Message message) {
            throw new AssertionError("delivered again: " + message);
          }

          @Override
          public void gone(Cursor cursor) {
            gone.add(cursor.topic());
          }
        },
        1);
    assertThat(gone).containsExactly("f/old");
  }
}
