package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BrokerTables;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;

/** A local broker, and the parts that the stages of a bridge share. Nothing connects. */
final class BridgeParts implements AutoCloseable {
  static final Duration LONG = Duration.ofSeconds(30);
  static final SubscribeOptions GROUP =
      SubscribeOptions.group("bridge-b").from(new StartPosition.Latest());

  final BlipMQ local = BlipMQ.open();
  final BridgeOptions options = sending("up/#");
  final BridgeState state = new BridgeState(local, options);
  final Warnings warnings = new Warnings("b");
  final Drops drops = new Drops(warnings);
  final Forwarder.Counters counters = new Forwarder.Counters();

  /** Holds "settled" or the reason of a refusal for each message from {@link #incoming}. */
  final List<String> outcomes = new CopyOnWriteArrayList<>();

  static BridgeOptions sending(String... patterns) {
    return new BridgeOptions("b", Remote.Mqtt.at("127.0.0.1", 1), List.of(patterns), List.of());
  }

  static ConditionFactory await() {
    return Awaitility.await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(2));
  }

  static void retain(BlipMQ broker, String topic, String text) throws InterruptedException {
    broker.publish(topic, Message.builder(text).retained().build());
  }

  /** Returns a retained message as a subscriber gets it. */
  static Message.Builder flagged(String text) {
    return Message.builder(text).header(BrokerTables.WAS_RETAINED, "1");
  }

  Incoming incoming(String topic, Message.Builder message) {
    return new Incoming(
        topic, message.build(), topic, () -> outcomes.add("settled"), outcomes::add);
  }

  Map<String, String> values() {
    Map<String, String> texts = new TreeMap<>();
    state.retained().forEach((topic, value) -> texts.put(topic, value.text()));
    return texts;
  }

  @Override
  public void close() {
    local.close();
  }
}
