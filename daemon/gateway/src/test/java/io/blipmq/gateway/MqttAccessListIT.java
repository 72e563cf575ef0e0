package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client that subscribes to more than its access control list lets it read. */
@ParameterizedClass
@EnumSource(DeliveryPath.class)
final class MqttAccessListIT {
  private final RunningGateway gateway;
  private final MqttPeer boss;

  MqttAccessListIT(DeliveryPath path) {
    gateway =
        RunningGateway.with(
            path,
            new Authenticator() {
              @Override
              public boolean required() {
                return true;
              }

              @Override
              public Optional<Principal> authenticate(String name) {
                List<String> reads =
                    name.equals("panel") ? List.of("home/#", "+/alarm") : List.of();
                List<String> denied = name.equals("panel") ? List.of("home/safe") : List.of();
                Permissions listed =
                    Permissions.of(List.of("#"), reads, false).asAccessList(denied);
                return Optional.of(new Principal(name, listed));
              }
            },
            config -> config);
    boss = client("boss");
  }

  @AfterEach
  void close() {
    gateway.close();
  }

  private MqttPeer client(String name) {
    return MqttPeer.keyed(gateway.port(), 4, name, name, false);
  }

  @Test
  void itNeitherConsumesNorHoldsWhatItMayNotRead() {
    MqttPeer sensor = client("sensor").subscribe("#", "01");
    client("panel").subscribe("#", "01").disconnect();
    boss.publish("jobs", "1").publish("home/lamp", "on");
    sensor.nothing();
    assertThat(gateway.broker().topic("jobs").isSubscribed()).isFalse();
    assertThat(gateway.broker().lag()).isEqualTo(1);
    client("panel").message(0x32, "home/lamp", 1, "on").nothing();
  }

  @Test
  void subscriptionsThatShareAPartKeepItForEachOther() {
    MqttPeer panel = client("panel").subscribe("#", "00").subscribe("home/#", "00");
    panel.send("a2", "0002" + MqttPeer.text("home/#")).expect(0xb0, "0002");
    boss.publish("home/lamp", "on");
    panel.message(0x30, "home/lamp", 0, "on").subscribe("+/+", "01").disconnect();
    Awaitility.await()
        .until(() -> gateway.broker().filters("panel").equals(Set.of("home/+", "+/alarm")));
    panel = client("panel").send("a2", "0003" + MqttPeer.text("+/+")).expect(0xb0, "0003");
    assertThat(gateway.broker().filters("panel")).containsExactlyInAnyOrder("home/#", "+/alarm");
    panel.send("a2", "0004" + MqttPeer.text("#")).expect(0xb0, "0004");
    assertThat(gateway.broker().filters("panel")).isEmpty();
  }

  /** Only a clean session shares a tail. */
  private MqttPeer viewer() {
    return MqttPeer.keyed(gateway.port(), 4, "panel", "panel", true).subscribe("home/#", "00");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeniedTopicIsWithheldAndItsNeighborsAreNot(boolean deniedFirst) {
    MqttPeer panel = viewer();
    if (deniedFirst) {
      boss.publish("home/safe", "1234");
    }
    boss.publish("home/lamp", "on").publish("home/safe", "5678").publish("home/door", "open");
    panel.message(0x30, "home/lamp", 0, "on").message(0x30, "home/door", 0, "open").nothing();
  }

  @Test
  void aSecondSubscribeChangesTheQosAndKeepsTheDenial() {
    MqttPeer panel = viewer();
    boss.publish("home/lamp", "on");
    panel.message(0x30, "home/lamp", 0, "on").subscribe("home/#", "01");
    boss.publish("home/door", "open").publish("home/safe", "1234").publish("home/lamp", "off");
    panel.message(0x32, "home/door", 1, "open").message(0x32, "home/lamp", 2, "off").nothing();
  }
}
