package io.blipmq.gateway;

import static io.blipmq.gateway.MqttPeer.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.Incidents;
import io.blipmq.gateway.connection.Incidents.Action;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Whatever the broker decides against an MQTT client, an operator can read with its reason. */
final class MqttReasonsIT {
  private final RunningGateway gateway =
      RunningGateway.with(new KeyRing().with("some", List.of("a"), List.of("a")), config -> config);
  private final int port = gateway.port();

  @AfterEach
  void close() {
    gateway.close();
  }

  private MqttPeer client(String key, String id) {
    return MqttPeer.keyed(port, 4, key, id, true);
  }

  private MqttPeer five(String id, String properties) {
    MqttPeer peer = MqttPeer.silent(port);
    peer.send("10", MqttPeer.connect(id, 0x42, properties) + text("all")).next();
    return peer;
  }

  private void reported(Action action, Cause cause, String... words) {
    Awaitility.await()
        .untilAsserted(() ->
            assertThat(gateway.gateway().stats().incidents().counts())
                .filteredOn(one -> one.action() == action && one.cause() == cause)
                .extracting(Incidents.Count::example)
                .singleElement()
                .asString()
                .contains(words));
  }

  @Test
  void aPacketThatIsTooLarge() {
    MqttPeer bridge = client("all", "zigbee2mqtt");
    // The length of 1,400,000 bytes is enough to be refused.
    bridge.raw("31c0b955").closed();
    bridge.close();
    reported(Action.DISCONNECTED, Cause.TOO_LARGE, "zigbee2mqtt", "1400004");
  }

  @Test
  void aMessageThatIsTooLargeForItsSubscriber() {
    five("tiny", "2700000020").send("82", "000100" + text("a") + "00").next();
    client("all", "writer").publish("a", "x".repeat(40));
    reported(Action.DROPPED, Cause.TOO_LARGE, "tiny", "at most 32");
  }

  @Test
  void actionsThatAKeyDoesNotPermitAreReported() {
    client("some", "lamp").publish("b", "lost").subscribe("c", "00");
    reported(Action.DROPPED, Cause.NOT_PERMITTED, "lamp", "publish to b");
    reported(Action.REFUSED, Cause.NOT_PERMITTED, "lamp", "subscription to c");
  }

  @Test
  void theSessionOfAnotherKey() {
    MqttPeer.keyed(port, 4, "all", "lamp", false).disconnect();
    try (MqttPeer peer = MqttPeer.asking(port, 4, "some", "lamp", false)) {
      peer.expect(0x20, "0005");
    }
    reported(Action.DISCONNECTED, Cause.NOT_PERMITTED, "the same name", "blipmq sessions delete");
  }

  @Test
  void aWrongLogin() {
    try (MqttPeer peer = MqttPeer.asking(port, 4, "secret", "lamp", true)) {
      peer.expect(0x20, "0004");
    }
    reported(Action.DISCONNECTED, Cause.BAD_LOGIN, "lamp", "password is wrong");
    assertThat(gateway.gateway().stats().incidents().counts().toString()).doesNotContain("secret");
  }

  @Test
  void twoDevicesWithOneIdentifier() {
    try (MqttPeer first = client("all", "esp")) {
      client("all", "esp");
      first.closed();
    }
    reported(Action.DISCONNECTED, Cause.TAKEN_OVER, "esp");
  }

  @Test
  void aSessionThatExpiresWithMessages() {
    MqttPeer phone = five("phone", "1100000005");
    phone.send("82", "000100" + text("a") + "01").next();
    phone.disconnect();
    client("all", "writer").publish("a", "1").publish("a", "2");
    Awaitility.await().until(() -> gateway.gateway().stats().connections() == 1);
    gateway.advance(Duration.ofSeconds(6));
    reported(Action.DROPPED, Cause.CLOSED, "phone", "2 waiting messages");
  }

  @Test
  void aSharedSubscriptionThatEndsWithJobs() {
    MqttPeer worker = client("all", "worker").subscribe("$share/w/jobs", "01");
    client("all", "boss").publish("jobs", "1");
    worker.message(0x32, "jobs", 1, "1").disconnect();
    reported(Action.DROPPED, Cause.NOT_FOUND, "$share/w/jobs", "1 waiting message", "persistent");
  }
}
