package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;

import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Engine;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A consumer of the Java API, such as a bridge, reads topics that come and go. */
final class AcknowledgedDeliveriesTest {
  private final Engine engine = Engine.inMemory();
  private final Engine.Reader reader = engine.reader("up/#", SubscribeOptions.group("bridge"));

  private List<Delivery> deliver(String topic, String text) {
    engine.publish(topic, text).confirmed();
    Engine.Got got = reader.poll().getFirst();
    var delivery = new Delivery(topic, 0, got.offset(), 1, got.message());
    reader.consumer.handedOut(delivery, 65_536);
    return List.of(delivery);
  }

  @Test
  void remembersOnlyTheDeliveriesThatAreNotAcknowledged() {
    List<Delivery> stale = deliver("up/reused", "old");
    engine.broker.admin().delete("up/reused");
    List<Delivery> current = deliver("up/reused", "new");
    for (int i = 0; i < 20; i++) {
      assertThat(reader.consumer.settle(deliver("up/" + i, "m"), Disposition.ACCEPT)).isZero();
    }

    assertThat(reader.consumer).extracting("reused.latest", MAP).hasSize(1);
    assertThat(reader.consumer.settle(stale, Disposition.ACCEPT)).isOne();
    assertThat(reader.consumer.settle(current, Disposition.ACCEPT)).isZero();
  }
}
