package io.blipmq.connectors.bridge;

import io.blipmq.api.Message;
import java.util.function.Consumer;

/**
 * A message on its way through a bridge.
 *
 * @param settled tells the broker that it comes from that the other one has it
 * @param refused tells it that the other one can't take it, and why
 */
record Incoming(String topic, Message message, Runnable settled, Consumer<String> refused) {}
