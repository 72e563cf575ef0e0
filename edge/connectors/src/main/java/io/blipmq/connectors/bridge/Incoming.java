package io.blipmq.connectors.bridge;

import io.blipmq.api.Message;
import io.blipmq.api.internal.BrokerTables;
import java.util.function.Consumer;

/**
 * A message on its way through a bridge.
 *
 * @param id identifies the message across redeliveries to an MQTT broker
 * @param settled tells the source that the destination has the message
 * @param refused tells the source why the destination cannot accept it
 */
record Incoming(
    String topic, Message message, Object id, Runnable settled, Consumer<String> refused) {
  boolean isRetained() {
    return message.headers().getOrNull(BrokerTables.WAS_RETAINED) != null;
  }
}
