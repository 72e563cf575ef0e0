package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.embedded.EmbeddedBroker;
import io.blipmq.core.port.Environment;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

final class BridgeStateTest {
  @Test
  void aMessageFromBeforeTheClockWasCorrectedCrossesWithItsTrueAge() {
    Instant start = Instant.now();
    AtomicLong nanos = new AtomicLong();
    AtomicReference<Instant> wall = new AtomicReference<>(start.minus(Duration.ofDays(400)));
    Broker broker =
        Broker.open(
            BrokerConfig.defaults(1 << 20),
            Optional.empty(),
            new Environment(nanos::get, wall::get, new Random(1), true, true));
    try (BlipMQ local = new EmbeddedBroker(broker)) {
      Message message =
          Message.builder("on").ttlMillis(3_600_000).createdMillis(broker.clock().millis()).build();
      wall.set(start);
      nanos.addAndGet(Duration.ofSeconds(10).toNanos());
      broker.runTimers();
      var options = new BridgeOptions("b", Remote.Mqtt.at("127.0.0.1", 1), List.of("#"), List.of());
      Message corrected = new BridgeState(local, options).withTrueAge(message);
      assertThat(corrected.createdMillis()).isEqualTo(message.createdMillis());
      assertThat(Instant.ofEpochMilli(corrected.receivedMillis()))
          .isBetween(start.minusSeconds(11), Instant.now().minusSeconds(9));
    }
  }
}
