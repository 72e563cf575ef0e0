package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.connection.auth.Authenticator;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** A device without a battery clock, whose time is corrected while the broker runs. */
final class MqttClockIT {
  private static final String ONE_HOUR = "00000e10";

  private final AtomicLong nanos = new AtomicLong();
  private volatile Instant boot = Instant.parse("2020-01-01T00:00:00Z");

  private Broker open(KeptLog log) {
    return Broker.open(
        BrokerConfig.defaults(16 << 20),
        Optional.of(log),
        new Environment(nanos::get, () -> boot.plusNanos(nanos.get()), new Random(1), true, true));
  }

  private static Gateway listen(Broker broker) throws IOException {
    return Gateway.start(GatewayConfig.on(RunningNode.ANY), broker, Authenticator.OPEN);
  }

  @Test
  void aJumpExpiresNeitherARetainedMessageNorASessionButTheirTimeDoes() throws IOException {
    KeptLog log = new KeptLog();
    KeptLog left;
    try (Broker broker = open(log);
        Gateway gateway = listen(broker)) {
      MqttPeer device = MqttPeer.five(gateway.port(), "device", false, "11" + ONE_HOUR);
      device.publish(3, "state", 1, "02" + ONE_HOUR, "on").next();
      device.subscribe("commands", "01").disconnect();
      await()
          .until(() ->
              broker.table("mqtt/sessions").entries().values().stream()
                  .noneMatch(session -> session.headers().get("since").equals(Optional.of("0"))));
      boot = boot.plus(Duration.ofDays(400));
      nanos.addAndGet(Duration.ofSeconds(10).toNanos());
      broker.runTimers();
      assertThat(MqttPeer.five(gateway.port(), "a").subscribe("state", "00").next().body())
          .contains("0200000e06");
      try (HttpPeer http = new HttpPeer(gateway.port())) {
        for (String list : List.of("retained", "sessions")) {
          assertThat(http.get("/api/v1/" + list).json().findValue("expires").asString())
              .isEqualTo("2021-02-04T01:00:00Z");
        }
      }
      left = log.copy();
    }
    try (Broker broker = open(left);
        Gateway gateway = listen(broker)) {
      nanos.addAndGet(Duration.ofSeconds(10).toNanos());
      broker.runTimers();
      assertThat(broker.filters("device")).containsExactly("commands");
      nanos.addAndGet(Duration.ofHours(1).toNanos());
      broker.runTimers();
      assertThat(broker.filters("device")).isEmpty();
      MqttPeer.five(gateway.port(), "b").subscribe("state", "00").nothing();
    }
  }
}
