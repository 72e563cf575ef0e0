package io.blipmq.core.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.Engine;
import io.blipmq.core.Engine.Reader;
import io.blipmq.core.MemoryLog;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.port.TailLimits;
import io.blipmq.core.topic.Partition;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whose backlog leaves a tail when memory is short. A member that gives way gets a cursor. */
final class TailReliefTest {
  private static final long LIMIT = 6_400_000;

  private Engine engine;

  private void open(boolean crowded, boolean journaled) {
    engine =
        Engine.withTails(
            new TailLimits(0, crowded ? 0 : Long.MAX_VALUE),
            BrokerConfig.defaults(LIMIT),
            journaled ? new MemoryLog() : null);
  }

  /** Publishes ten messages, which take about this many percent of the reserve together. */
  private void publish(String topic, QoS qos, int percent) {
    for (int i = 0; i < 10; i++) {
      engine.publish(topic, Message.builder("x".repeat(100 * percent)).qos(qos).build());
    }
  }

  private void relieve(boolean atLimit) {
    engine.broker.budget().take(LIMIT);
    if (atLimit) {
      engine.services().reclaimer().makeRoom(1);
    } else {
      engine.services().reclaimer().relieve();
    }
    engine.broker.budget().release(LIMIT);
  }

  private static boolean gaveWay(Reader reader) {
    Subscription subscription = reader.consumer.subscription();
    return subscription.lock.call(() -> !subscription.cursors().isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "false, true, AT_MOST_ONCE, 10, false, true",
    "false, false, AT_LEAST_ONCE, 10, true, true",
    "true, true, AT_LEAST_ONCE, 110, false, true",
    "true, true, AT_LEAST_ONCE, 90, true, false",
    "true, true, AT_MOST_ONCE, 110, false, false",
    "true, true, AT_MOST_ONCE, 110, true, true",
    "true, false, AT_LEAST_ONCE, 110, true, false"
  })
  void inACrowdOnlyALargeBacklogGivesWayAndOnlyAtTheLimitIfItMayBeLost(
      boolean crowded, boolean journaled, QoS qos, int percent, boolean atLimit, boolean expected) {
    open(crowded, journaled);
    Reader session = engine.setReader("", "f/#");
    publish("f/a", qos, percent);
    relieve(false);
    assertThat(gaveWay(session)).as("before it is late").isFalse();

    relieve(atLimit);

    assertThat(gaveWay(session)).isEqualTo(expected);
  }

  @Test
  void atTheLimitOneRequestFreesTheBacklogOfAMemberThatIsNotLate() {
    open(false, true);
    Reader session = engine.setReader("", "f/#");
    publish("f/a", QoS.AT_LEAST_ONCE, 300);
    Partition partition = engine.broker.topic("f/a").partitions().getFirst();
    assertThat(partition.memoryEviction().usage().unread()).hasSize(1);

    relieve(true);

    assertThat(partition.memoryEviction().usage().unread()).isEmpty();
    assertThat(session.consumer.subscription().lag()).isEqualTo(10);
  }

  @ParameterizedTest
  @CsvSource({"4, true", "5, false"})
  void inACrowdOnlyTheMembersInTheOlderHalfGiveWay(int read, boolean expected) {
    open(true, true);
    engine.setReader("", "f/#");
    Reader session = engine.setReader("", "f/#");
    publish("f/a", QoS.AT_LEAST_ONCE, 200);
    session.ackAll(session.poll(read));

    relieve(false);
    relieve(false);

    assertThat(gaveWay(session)).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"g/#, 1, true", "g/#, 2, false", "g/0, 1, true"})
  void aTailIsSparedIfAnotherHoldsTwiceAsMuch(String other, int topics, boolean expected) {
    open(true, true);
    Reader session = engine.setReader("", "f/#");
    engine.setReader("", other);
    publish("f/0", QoS.AT_LEAST_ONCE, 110);
    IntStream.range(0, topics).forEach(i -> publish("g/" + i, QoS.AT_LEAST_ONCE, 110));

    relieve(false);
    relieve(false);

    assertThat(gaveWay(session)).isEqualTo(expected);
  }
}
