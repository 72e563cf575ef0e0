package io.blipmq.gateway.mqtt;

import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.core.Broker;
import io.blipmq.core.subscription.ConsumerState;
import java.util.Optional;

/**
 * Consumers, without credit, of what sessions are to the engine: docs/decisions/mqtt.md. Any
 * thread.
 */
final class Consumers {
  private Consumers() {}

  /** Of a session's own filters; without a name if they end with the connection. */
  static ConsumerState ofSet(Broker broker, Optional<String> clientId, Runnable ready) {
    return patient(broker.subscribeToFilters(clientId, SubscribeOptions.unnamed(), ready));
  }

  /** Of a group; a new one starts at latest, as MQTT clients expect of any subscription. */
  static ConsumerState ofGroup(Broker broker, String pattern, String group, Runnable ready) {
    SubscribeOptions options = SubscribeOptions.group(group).from(new StartPosition.Latest());
    return patient(broker.subscribe(pattern, options, ready));
  }

  /**
   * The engine does not take anything back from a client that is there [MQTT-4.4.0-1], unless
   * somebody has given the group a deadline.
   */
  private static ConsumerState patient(ConsumerState consumer) {
    consumer.disableDeadline();
    return consumer;
  }
}
