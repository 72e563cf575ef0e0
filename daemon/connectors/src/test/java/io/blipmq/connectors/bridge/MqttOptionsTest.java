package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;

final class MqttOptionsTest {
  private static final MqttOptions DEFAULTS = MqttOptions.defaults();

  @Test
  void aCopyKeepsEarlierOptionsAndLeavesTheDefaultsAlone() {
    MqttOptions all =
        DEFAULTS
            .withAckTimeout(Duration.ofSeconds(3))
            .withVersion(MqttOptions.Version.V5)
            .withClientId("till")
            .withWebSocket("/mqtt?a=b")
            .withAlpn("mqtt")
            .withSessionExpiry(Duration.ofSeconds(1))
            .withMaxRate(1);

    assertThat(all.ackTimeout()).hasSeconds(3);
    assertThat(all.version()).contains(MqttOptions.Version.V5);
    assertThat(all.clientId()).contains("till");
    assertThat(all.webSocketPath()).contains("/mqtt?a=b");
    assertThat(all.alpn()).contains("mqtt");
    assertThat(all.sessionExpiry()).hasSeconds(1);
    assertThat(all.withAlpn("other").maxRate()).hasValue(1);

    assertThat(DEFAULTS.ackTimeout()).hasSeconds(10);
    assertThat(DEFAULTS.version()).isEmpty();
    assertThat(DEFAULTS.clientId()).isEmpty();
    assertThat(DEFAULTS.webSocketPath()).isEmpty();
    assertThat(DEFAULTS.alpn()).isEmpty();
    assertThat(DEFAULTS.sessionExpiry()).hasDays(7);
    assertThat(DEFAULTS.maxRate()).isEmpty();
  }

  @Test
  void acceptsTheLargestValues() {
    Duration longest = Duration.ofSeconds(0xFFFF_FFFFL);
    assertThat(DEFAULTS.withSessionExpiry(longest).sessionExpiry()).isEqualTo(longest);
    assertThat(DEFAULTS.withClientId("ä".repeat(1_024)).clientId()).isPresent();
    assertThat(DEFAULTS.withAlpn("a".repeat(255)).alpn()).isPresent();
  }

  @Test
  void refusesValuesOutOfRange() {
    refuses("rate is 0", () -> DEFAULTS.withMaxRate(0));
    refuses("is 0 s", () -> DEFAULTS.withSessionExpiry(Duration.ofMillis(999)));
    refuses("is 4294967296 s", () -> DEFAULTS.withSessionExpiry(Duration.ofSeconds(1L << 32)));
    for (String id : List.of("", "a\n", "a".repeat(1_025))) {
      refuses("client id", () -> DEFAULTS.withClientId(id));
    }
    for (String path : List.of("", "mqtt", "/a b")) {
      refuses("path", () -> DEFAULTS.withWebSocket(path));
    }
    for (String name : List.of("", "ä", "a".repeat(256))) {
      refuses("ALPN", () -> DEFAULTS.withAlpn(name));
    }
  }

  private static void refuses(String text, Callable<MqttOptions> change) {
    assertThatThrownBy(change::call)
        .isInstanceOf(BlipException.InvalidRequest.class)
        .hasMessageContaining(text);
  }
}
