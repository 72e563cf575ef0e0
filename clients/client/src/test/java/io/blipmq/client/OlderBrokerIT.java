package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.SubscribeOptions;
import org.junit.jupiter.api.Test;

/** What the client does with a broker that lacks a feature. */
final class OlderBrokerIT {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  @Test
  void saysWhatAnOlderBrokerLacks() {
    try (ScriptedPeer older = ScriptedPeer.open()) {
      var connected =
          older.connect(older.options(), ClientConfig.defaults(), PeerConnection::welcome);
      try (BlipMQ client = connected.client()) {
        assertThatThrownBy(() -> client.subscribe("jobs/+", GROUP.withPriority("jobs/urgent")))
            .isInstanceOf(BlipException.InvalidRequest.class)
            .hasMessageContaining("does not support priorities; upgrade the broker");
        assertThatThrownBy(() -> client.topics().groupSettings("t", "g"))
            .hasMessageContaining("does not support group.settings");
      }
    }
  }
}
