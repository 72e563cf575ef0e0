/**
 * Bridges, which share topics between a BlipMQ broker and another BlipMQ or MQTT broker.
 *
 * <pre>
 *   Bridge ─┬─ out: a local group ─▶ Forwarder ─▶ BlipSink, or MqttPublisher ── Throttle
 *           ├─ in: a remote group, or the MqttConnection ─▶ Forwarder ─▶ BlipSink
 *           ├─ MqttSession ─▶ MqttConnection ── MqttSocket ── WebSocketStream
 *           └─ BridgeState, Warnings
 * </pre>
 *
 * <p>A message stays in the journal of its source broker until the destination has confirmed it.
 * The bridge itself stores no messages, and resumes where it left off after it or either broker
 * restarts.
 */
@NullMarked
package io.blipmq.connectors.bridge;

import org.jspecify.annotations.NullMarked;
