package io.blipmq.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A test's broker treats a slow reader as an embedded broker does. */
@ExtendWith(BlipMQExtension.class)
final class CapacityTest {
  @Test
  void skipsNothing(BlipMQ broker) throws InterruptedException {
    publishBeyondTheCapacity(broker);
  }

  @Test
  void skipsNothingWhileItsClockStandsStill(BlipMQ broker, TestClock ignored)
      throws InterruptedException {
    publishBeyondTheCapacity(broker);
  }

  private static void publishBeyondTheCapacity(BlipMQ broker) throws InterruptedException {
    Consumer late = broker.subscribe("t", SubscribeOptions.unnamed().withCapacity(2));
    for (int i = 0; i < 4; i++) {
      // Every publish of this size looks at its readers.
      broker.publish("t", new byte[16 << 10]);
    }

    assertThat(late.receiveBatch(9)).extracting(Delivery::offset).containsExactly(0L, 1L, 2L, 3L);
  }
}
