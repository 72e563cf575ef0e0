package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a mosquitto sends when it bridges in with its defaults. */
final class MqttBridgeIT {
  private static final String STATE = "$SYS/broker/connection/site/state";

  private final RunningGateway gateway =
      RunningGateway.with(new KeyRing().with("site", List.of("#"), List.of("#")), config -> config);
  private final int port = gateway.port();

  @AfterEach
  void close() {
    gateway.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {0x83, 0x84})
  void aBridgeGetsNoEchoAndRetainAsPublished(int level) {
    MqttPeer bridge = MqttPeer.bridge(port, level, "site", STATE).subscribe("#", "00");
    MqttPeer local = MqttPeer.keyed(port, 4, "all", "local", true).subscribe("#", "00");
    bridge.publish(STATE, "1").publish("button", "pressed").nothing();
    local.message(0x30, "button", 0, "pressed").publish(1, "lamp", 0, "", "on");
    bridge.message(0x31, "lamp", 0, "on").nothing();
    local.message(0x30, "lamp", 0, "on").nothing();
  }

  @Test
  void aWillCannotSpeakForTheBroker() {
    String version = "$SYS/broker/version";
    MqttPeer.bridge(port, 0x84, "all", version).close();
    // The next connection has the session only when the first has ended, with its will.
    MqttPeer.bridge(port, 0x84, "all", STATE);
    MqttPeer reader = MqttPeer.keyed(port, 4, "all", "reader", true).subscribe(version, "00");
    reader.message(0x31, version, 0, "BlipMQ").nothing();
    assertThat(gateway.broker().table("mqtt/wills").entries()).isEmpty();
  }
}
