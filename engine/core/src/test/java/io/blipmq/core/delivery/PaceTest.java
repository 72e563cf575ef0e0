package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The window of a paced consumer that stays silent while messages wait. */
final class PaceTest {
  private final Engine engine = Engine.inMemory();
  private final Engine.Reader reader = engine.reader("t", SubscribeOptions.group("g"));

  PaceTest() {
    reader.consumer.pace(false);
    reader.consumer.disableDeadline();
    for (int i = 0; i < 30; i++) {
      engine.publish("t", "job");
    }
  }

  private List<Engine.Got> receiveFor(int seconds) {
    List<Engine.Got> held = new ArrayList<>(reader.poll());
    for (int i = 0; i < seconds; i++) {
      engine.advance(Duration.ofMillis(1_010));
      held.addAll(reader.poll());
    }
    return held;
  }

  @Test
  void aConsumerThatAcknowledgesInBatchesGetsItsBatchAndThenTheNextAtOnce() {
    List<Engine.Got> batch = receiveFor(9);
    assertThat(batch).hasSize(10);
    reader.ackAll(batch);
    assertThat(reader.poll()).hasSizeGreaterThanOrEqualTo(10);
  }

  @Test
  void aConsumerThatHasAnsweredOneByOneGetsNoMoreForItsSilence() {
    List<Engine.Got> held = receiveFor(9);
    reader.ackAll(held.subList(0, 1));
    assertThat(receiveFor(20)).isEmpty();
  }

  @Test
  void aStrictWindowDoesNotGrowDuringSilence() {
    reader.consumer.pace(true);
    List<Engine.Got> held = receiveFor(9);
    assertThat(held).hasSize(1);
    reader.ackAll(held);
    assertThat(reader.poll()).isNotEmpty();
  }
}
