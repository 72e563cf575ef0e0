package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Clients of MQTT 3.1, which old devices speak, and where it differs from 3.1.1. */
final class MqttVersion31IT {
  private static final String NAME = "0006 4d5149736470 03";

  private final RunningGateway gateway =
      RunningGateway.with(
          new KeyRing().with("some", List.of("in/#"), List.of("out/#")), config -> config);

  @AfterEach
  void close() {
    gateway.close();
  }

  private MqttPeer client(String id, boolean clean) {
    return MqttPeer.silent(gateway.port())
        .send(
            "10",
            NAME
                + (clean ? "c2" : "c0")
                + "0000"
                + MqttPeer.text(id)
                + MqttPeer.text("u")
                + MqttPeer.text("some"))
        .expect(0x20, "0000");
  }

  @Test
  void itPublishesAndSubscribesAtEveryQos() {
    MqttPeer all = MqttPeer.keyed(gateway.port(), 4, "all", "all", true).subscribe("in/#", "02");
    MqttPeer old = client("old", true).subscribe("out/#", "02");
    for (int qos = 0; qos < 3; qos++) {
      old.publish(2 * qos, "in/a", 1, "", "x");
      if (qos > 0) {
        old.expect(qos == 1 ? 0x40 : 0x50, "0001");
      }
      assertThat(all.next().flags()).isEqualTo(2 * qos);
    }
    old.raw("6a020001").expect(0x70, "0001");
    all.publish(4, "out/a", 7, "", "y").expect(0x50, "0007");
    old.message(0x34, "out/a", 1, "y").raw("50020001").expect(0x62, "0001").raw("70020001");
    old.nothing().disconnect();
  }

  @Test
  void itLearnsNothingOfItsSessionNorOfARefusedSubscription() {
    client("old", false).subscribe("out/#", "01").disconnect();
    MqttPeer.keyed(gateway.port(), 4, "all", "all", true).publish("out/a", "x");
    MqttPeer old = client("old", false).message(0x32, "out/a", 1, "x").raw("40020001");
    old.send("82", "0002" + MqttPeer.text("in/#") + "01").expect(0x90, "0002 01").disconnect();
  }
}
