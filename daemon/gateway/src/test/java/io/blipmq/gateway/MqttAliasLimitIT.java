package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.config.MqttConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The limit on a client's topic aliases, and the finding that recommends it. */
final class MqttAliasLimitIT {
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 64})
  void announcesAndEnforcesTheLimit(int max) {
    MqttConfig mqtt = MqttConfig.defaults().withMaxTopicAliases(max);
    try (RunningGateway server = RunningGateway.start(config -> config.withMqtt(mqtt));
        MqttPeer first = MqttPeer.silent(server.port());
        MqttPeer peer = MqttPeer.five(server.port(), "b")) {
      assertThat(first.send("10", MqttPeer.connect("a", 2, "")).next().body())
          .endsWith("22%04x".formatted(max));
      for (int alias = 1; alias <= max; alias++) {
        peer.publish(2, "t", 7, "23%04x".formatted(alias), "x").expect(0x40, "000710");
      }
      assertThat(peer.publish(2, "t", 7, "23%04x".formatted(max + 1), "x").next().body())
          .startsWith("94");
    }
  }

  @Test
  void repeatedStaleAliasesGiveAFindingThatNamesTheSetting() {
    try (RunningGateway server = RunningGateway.start()) {
      for (int i = 0; i < 5; i++) {
        assertThat(server.broker().explainer().broker().findings()).isEmpty();
        try (MqttPeer peer = MqttPeer.five(server.port(), "device")) {
          assertThat(peer.publish(2, "", 7, "230001", "x").next().body()).startsWith("82");
        }
      }
      assertThat(server.broker().explainer().broker().findings())
          .filteredOn(finding -> finding.code().equals("mqtt-alias-unknown"))
          .singleElement()
          .asString()
          .contains("5 times", "mqtt.max_topic_aliases = 0");
    }
  }
}
