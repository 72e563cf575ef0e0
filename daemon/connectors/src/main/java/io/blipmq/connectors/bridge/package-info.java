/**
 * Bridges, which share topics between a BlipMQ broker and another BlipMQ or MQTT broker.
 *
 * <pre>
 *   Bridge ─┬─ out: a local group ─▶ Forwarder ─▶ BlipSink, or MqttPublisher
 *           ├─ in: a remote group, or the MqttConnection ─▶ Forwarder ─▶ BlipSink
 *           ├─ in, mirrored: Mirror ─▶ MirrorWriter, MirrorLag
 *           ├─ ConnectionLoop, GroupReader, NameWatch, RemoteGroups ── GroupRecovery
 *           ├─ ValueOrder, RetainedCopy, RetainedRepair ── RetainedDigests
 *           ├─ MqttSession ─▶ MqttConnection ─┬─ MqttPublisher ── MqttQueue, Throttle, Suspects
 *           │                                 └─ MqttSocket ── MqttWriter, Transit, WebSocketStream
 *           └─ BridgeState, Warnings, Drops, UnusedGroups
 * </pre>
 *
 * <p>A message stays in the journal of its source broker until the destination has confirmed it.
 * The bridge itself stores no messages, and resumes where it left off after it or either broker
 * restarts. A mirror is the exception: it has no group, and turns each loss into a gap.
 */
@NullMarked
package io.blipmq.connectors.bridge;

import org.jspecify.annotations.NullMarked;
