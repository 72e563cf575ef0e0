/**
 * Bridges: topics that two brokers share, one of them BlipMQ, the other BlipMQ too or any MQTT
 * broker.
 *
 * <pre>
 *   Bridge ─┬─ out: a local group ─▶ Forwarder ─▶ BlipSink, or MqttPublisher ── Throttle
 *           ├─ in: a remote group, or the MqttConnection ─▶ Forwarder ─▶ BlipSink
 *           ├─ MqttSession ─▶ MqttConnection ── MqttSocket ── WebSocketStream
 *           └─ BridgeState, Warnings
 * </pre>
 *
 * <p>A message on its way stays in the journal of the broker that it comes from until the other one
 * has confirmed it. So a bridge stores no messages, and goes on where it was after the end of any
 * of the three.
 */
@NullMarked
package io.blipmq.connectors.bridge;

import org.jspecify.annotations.NullMarked;
