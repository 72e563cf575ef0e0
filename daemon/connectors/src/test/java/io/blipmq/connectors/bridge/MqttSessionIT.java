package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The warnings and limits that a bridge derives from its connections. */
final class MqttSessionIT {
  private static final MqttOptions DEFAULTS = MqttOptions.defaults();

  private final MqttPeer peer = new MqttPeer();
  private final MqttProperties none = new MqttProperties();

  MqttSessionIT() throws IOException {}

  @AfterEach
  void close() throws IOException {
    peer.close();
  }

  @Test
  void reportsAFailureOnlyBeforeTheFirstConnectionOfABridgeThatReceives() {
    MqttSession sending = peer.session(DEFAULTS);
    sending.failed();
    assertThat(sending.warnings.current()).isEmpty();

    MqttSession first = peer.session(DEFAULTS, "a");
    first.failed();
    first.accepted(5, false, none);
    assertThat(first.warnings.current()).containsOnlyKeys("subscribed-late");

    MqttSession restarted = peer.session(DEFAULTS, "a");
    restarted.failed();
    assertThat(restarted.warnings.current()).isEmpty();
  }

  @Test
  void reportsALostSessionAcrossRestartsUnlessTheClientIdHasChanged() {
    peer.session(DEFAULTS, "a").accepted(5, false, none);
    MqttSession restarted = peer.session(DEFAULTS, "a");
    restarted.accepted(5, true, none);
    assertThat(restarted.warnings.current()).isEmpty();
    restarted.accepted(5, false, none);
    assertThat(restarted.warnings.current()).containsOnlyKeys("session-lost");
    assertThat(restarted.lost).hasValue(1);

    MqttSession renamed = peer.session(DEFAULTS.withClientId("new"), "a");
    renamed.accepted(5, false, none);
    assertThat(renamed.lost).hasValue(0);
  }

  @Test
  void reportsAShortenedSessionUntilTheBrokerGrantsAllOfIt() throws IOException {
    MqttSession session = peer.session(DEFAULTS.withSessionExpiry(Duration.ofSeconds(9)), "a");
    session.accepted(5, true, MqttPropertiesTest.parse("11 00000008"));
    assertThat(session.warnings.current().get("session-shortened"))
        .containsPattern("8 ?s instead of 9 ?s");
    session.accepted(5, true, MqttPropertiesTest.parse("11 00000009"));
    assertThat(session.warnings.current()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"4, +/a, echo", "4, $share/g/up/a, echo", "4, down/a, ''", "0x84, up/a, ''"})
  void reportsAnEchoOnlyForOverlappingPatternsOverPlain311(int level, String in, String warning) {
    MqttSession session = peer.session(DEFAULTS.withVersion(MqttOptions.Version.V3_1_1), in);
    session.accepted(level, false, none);
    assertThat(String.join(",", session.warnings.current().keySet())).isEqualTo(warning);
  }

  @Test
  void theAckTimeoutDoublesWithEachSilentConnectionUpTo320Seconds() {
    MqttSession session = peer.session(DEFAULTS);
    int[] seconds = {10, 20, 40, 80, 160, 320, 320};
    for (int i = 0; i < seconds.length; i++) {
      session.silentConnections = i;
      assertThat(session.ackTimeout()).hasSeconds(seconds[i]);
    }
  }
}
