package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RetainedBatchIT {
  @Test
  void aBatchContinuesAfterTheCurrentValues() throws Exception {
    try (LoopbackBroker broker = LoopbackBroker.inMemory();
        BlipMQ client = broker.connect()) {
      client.topic("t").publish(Message.builder("current").retained().build());
      Consumer values = client.subscribe("t", SubscribeOptions.unnamed().withRetained());
      var _ = values.positions();
      client.publish("t", "later");
      // Each answer follows the deliveries that were due before its request.
      var _ = values.positions();
      var _ = values.positions();

      assertThat(values.receiveBatch(9)).map(Delivery::text).containsExactly("current", "later");
      assertThat(values.receiveRetained(Duration.ZERO)).isEmpty();
    }
  }
}
