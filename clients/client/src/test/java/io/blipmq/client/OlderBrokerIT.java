package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Gap;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the client does with a broker that lacks a feature. */
final class OlderBrokerIT {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reportsAPossibleGapAtEachReconnect(boolean tagged) throws InterruptedException {
    List<Gap> gaps = new ArrayList<>();
    try (ScriptedPeer older = ScriptedPeer.open()) {
      var connected =
          older.connect(older.options(), ClientConfig.defaults(), to -> to.welcome(tagged));
      try (BlipMQ client = connected.client()) {
        Thread accepting = Thread.startVirtualThread(() -> connected.peer().subscribed(7, "t"));
        Consumer consumer =
            client.subscribe("t", SubscribeOptions.unnamed().withGapListener(gaps::add));
        accepting.join();
        connected.peer().deliver(7, 5, "a");
        assertThat(consumer.receive().text()).isEqualTo("a");
        assertThat(gaps).isEmpty();
        connected.peer().close();
        try (PeerConnection second = older.accept().welcome(tagged)) {
          assertThat(second.subscribed(1, "t").options().start())
              .contains(new StartPosition.Offset(6));
          second.deliver(1, 6, "b");
          assertThat(consumer.receive().text()).isEqualTo("b");
          assertThat(gaps).extracting(Gap::isCertain).containsExactly(false);
        }
      }
    }
  }

  @Test
  void saysWhatAnOlderBrokerLacks() {
    try (ScriptedPeer older = ScriptedPeer.open()) {
      var connected =
          older.connect(older.options(), ClientConfig.defaults(), PeerConnection::welcome);
      try (BlipMQ client = connected.client()) {
        assertThatThrownBy(() -> client.subscribe("jobs/+", GROUP.withPriority("jobs/urgent")))
            .isInstanceOf(BlipException.InvalidRequest.class)
            .hasMessageContaining("does not support priorities; upgrade the broker");
        assertThatThrownBy(() -> client.subscribe("t", SubscribeOptions.unnamed().withRetained()))
            .hasMessageContaining("does not support starting with retained values");
        assertThatThrownBy(() -> client.subscribe("jobs/+", GROUP.withPublicationOrder()))
            .hasMessageContaining("does not support publication order");
        assertThatThrownBy(() -> client.topics().groupSettings("t", "g"))
            .hasMessageContaining("does not support group.settings");
      }
    }
  }
}
