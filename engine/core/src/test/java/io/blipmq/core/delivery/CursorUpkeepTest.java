package io.blipmq.core.delivery;

import static io.blipmq.api.SubscribeOptions.unnamed;
import static io.blipmq.core.Engine.qos0;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.Engine;
import io.blipmq.core.topic.memory.MemoryPressure;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Maintenance acts on a cursor that nobody polls. */
final class CursorUpkeepTest {
  private final Engine engine = Engine.inMemory();
  private final Engine.Reader reader =
      engine.reader("t", unnamed().withCapacity(2).withOverflow(OverflowPolicy.DROP_OLDEST));
  private Cursor cursor;

  @BeforeEach
  void createTopic() {
    engine.broker.admin().create("t", TopicOptions.defaults());
    cursor = reader.consumer.subscription().cursors().getFirst();
  }

  private void maintain(MemoryPressure pressure) {
    engine.broker.topic("t").maintain(pressure);
  }

  @ParameterizedTest
  @EnumSource
  void aPolledCursorStaysAwakeForOneRoundUnlessMemoryHasRunOut(MemoryPressure pressure) {
    engine.publish("t", qos0("m"));
    reader.poll();
    maintain(pressure);
    assertThat(cursor.isAwake()).isEqualTo(pressure != MemoryPressure.OUT);
    maintain(pressure);
    assertThat(cursor.isAwake()).isFalse();
  }

  @Test
  void aSleepingCursorDropsTheMessagesBeyondItsCapacity() {
    for (int published = 1; published <= 5; published++) {
      engine.publish("t", qos0("m"));
      maintain(MemoryPressure.NONE);
      assertThat(cursor.isAwake()).isFalse();
      assertThat(cursor.position()).isEqualTo(Math.max(0, published - 2));
    }
  }

  @Test
  void aCursorThatSleepsAtTheEndHoldsNoEvictedMessage() {
    engine.publish("t", qos0("x".repeat(10_000)));
    reader.poll();
    maintain(MemoryPressure.NONE);
    maintain(MemoryPressure.NONE);

    assertThat(cursor.partition().memoryEviction().evictIdle()).isGreaterThanOrEqualTo(10_000);
    assertThat(cursor.isAwake()).isFalse();
  }
}
