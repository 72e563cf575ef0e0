package io.blipmq.connectors.bridge;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A bridge that looks for its place by time skips only the stored messages before that place. */
final class SlowClocksTest {
  private static final SubscribeOptions GROUP =
      SubscribeOptions.group("bridge-b").from(new StartPosition.Latest());

  private final long startMillis = System.currentTimeMillis() - Duration.ofHours(1).toMillis();
  private final BlipMQ local = BlipMQ.open();
  private final BlipMQ hub = BlipMQ.open();
  private final Warnings warnings = new Warnings("b");
  private final BridgeState state =
      new BridgeState(
          local,
          new BridgeOptions(
              "b", new Remote.Blip(ConnectOptions.to("127.0.0.1:1")), List.of(), List.of("t/#")));

  @AfterEach
  void close() {
    local.close();
    hub.close();
  }

  private void publish(String text, long minutesAfterStart) throws InterruptedException {
    long created = startMillis + Duration.ofMinutes(minutesAfterStart).toMillis();
    hub.topic("t/a").publish(Message.builder(text).createdMillis(created).build());
  }

  private RemoteGroups connectLate() {
    state.put("since-1 t/#", Long.toString(startMillis));
    var groups = new RemoteGroups(List.of("t/#"), GROUP, state, warnings);
    groups.started();
    groups.create(hub);
    return groups;
  }

  private RemoteGroups connectToReplacement() {
    state.put("received-1 t/#", Long.toString(startMillis));
    state.put("broker-1", "former");
    var groups = new RemoteGroups(List.of("t/#"), GROUP, state, warnings);
    groups.recover(hub, "other");
    return groups;
  }

  private List<String> crossing(RemoteGroups groups) throws InterruptedException {
    try (Consumer consumer = hub.subscribe("t/#", GROUP)) {
      return consumer.receiveBatch(100, Duration.ZERO).stream()
          .filter(one -> groups.admit("t/#", one))
          .map(Delivery::text)
          .toList();
    }
  }

  @Test
  void aLateBridgeCarriesEveryMessageAfterItHasConnected() throws Exception {
    publish("before", -10);
    RemoteGroups groups = connectLate();
    publish("slow", -5);
    assertThat(crossing(groups)).containsExactly("slow");
  }

  @Test
  void aLateBridgeChoosesByTimeAndStaysHealthy() throws Exception {
    publish("before", -10);
    publish("since", 1);
    publish("slow", -5);
    assertThat(crossing(connectLate())).containsExactly("since", "slow");
    assertThat(warnings.current()).isEmpty();
  }

  @Test
  void aLateBridgeKeepsTheBacklogOfAnExistingGroup() throws Exception {
    hub.subscribe("t/#", GROUP).close();
    publish("waiting", -10);
    assertThat(crossing(connectLate())).containsExactly("waiting");
    assertThat(warnings.current()).isEmpty();
  }

  @Test
  void aReplacedBrokerSendsEverythingBehindAMissedMessage() throws Exception {
    publish("crossed", 0);
    publish("missed", 1);
    publish("slow", -5);
    assertThat(crossing(connectToReplacement())).containsExactly("missed", "slow");
  }

  @Test
  void aMessageFromTheFutureDoesNotRepeatThoseBehindIt() throws Exception {
    publish("fast", 1_000);
    publish("crossed", -5);
    assertThat(crossing(connectToReplacement())).containsExactly("fast");
  }
}
