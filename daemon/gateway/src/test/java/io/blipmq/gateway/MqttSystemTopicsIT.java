package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

/** What dashboards and exporters for mosquitto read below {@code $SYS}. */
final class MqttSystemTopicsIT {
  @Test
  void theUsualTopicsHaveTheirFigures() {
    try (RunningGateway gateway = RunningGateway.start()) {
      int port = gateway.port();
      MqttPeer.three(port, "away", false).subscribe("a", "01").subscribe("b", "01").disconnect();
      Awaitility.await().until(() -> gateway.gateway().stats().connections() == 0);
      MqttPeer device = MqttPeer.three(port, "device", true);
      device.subscribe("a", "00").subscribe("c", "00").subscribe("d", "00");
      device.publish(3, "a", 1, "", "12345");
      assertThat(List.of(device.next().type(), device.next().type())).containsOnly(3, 4);
      device.publish("nobody", "123").nothing();
      gateway.advance(Duration.ofSeconds(10));

      Map<String, String> values = new HashMap<>();
      device.subscribe("$SYS/broker/#", "00");
      while (!values.containsKey("version")) {
        MqttPeer.Received next = device.receive();
        values.put(next.topic().substring("$SYS/broker/".length()), next.payload());
      }
      assertThat(values)
          .containsEntry("clients/connected", "1")
          .containsEntry("clients/disconnected", "1")
          .containsEntry("clients/total", "2")
          .containsEntry("subscriptions/count", "5")
          .containsEntry("messages/stored", "2")
          .containsEntry("publish/messages/received", "2")
          .containsEntry("publish/messages/sent", "1")
          .containsEntry("publish/bytes/received", "8")
          .containsEntry("publish/bytes/sent", "5")
          // Twelve a minute, for a sixth of a minute.
          .containsEntry("load/messages/received/1min", "1.84")
          .containsEntry("load/messages/received/15min", "0.13");
    }
  }
}
