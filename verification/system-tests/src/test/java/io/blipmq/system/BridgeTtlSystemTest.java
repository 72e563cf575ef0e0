package io.blipmq.system;

import static io.blipmq.system.LinkedBroker.await;
import static io.blipmq.system.LinkedBroker.expect;
import static io.blipmq.system.LinkedBroker.follow;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.Message;
import io.blipmq.connectors.bridge.Bridge;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A bridge counts the TTL of an outgoing message as its local broker does. */
@Tag("slow")
final class BridgeTtlSystemTest {
  @Test
  void aSlowClockDoesNotShortenTheTtlInAnOutage() throws Exception {
    try (LinkedBroker hub = LinkedBroker.inMemory(BrokerSettings.defaults());
        BlipMQ local = BlipMQ.open();
        Bridge bridge = Bridge.start(local, hub.bridge(List.of("up/#"), List.of()))) {
      var got = follow(hub.broker, "up/#");
      await().until(() -> bridge.stats().connected());
      hub.cutOff(bridge);
      Duration ttl = Duration.ofHours(1);
      var topic = local.topic("up/a");
      long created = System.currentTimeMillis() - ttl.toMillis() + 500;
      topic.publish(Message.builder("slow clock").ttl(ttl).createdMillis(created).build());
      await()
          .until(() -> local.topics().describe("up/a").subscriptions().getFirst().delivered() == 1);
      long end = System.currentTimeMillis() + 1_500;
      await().until(() -> System.currentTimeMillis() > end);
      topic.publish("last");
      hub.link.heal();
      expect(got, "slow clock", "last");
    }
  }
}
