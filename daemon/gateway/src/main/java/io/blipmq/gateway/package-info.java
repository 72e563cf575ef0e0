/**
 * The gateway: a listener, its connections, and one package per protocol that maps sessions onto
 * the engine. This package wires them together; their shared code is in {@code connection}.
 *
 * <pre>
 *   Gateway ── Listener ──▶ ConnectionInitializer ─ limit, deadline ──▶ ProtocolSelector ── first bytes ──▶
 *       frame.FrameProtocol (native, versions 1 and 2)
 *       flatbuffers.FlatBuffersProtocol, jsonlines.JsonLinesProtocol
 *       mqtt.MqttProtocol, redis.RedisProtocol
 *       http.HttpProtocol (HTTP/1.1, and WebSocket, which carries other protocols)
 *                                   Protocols: the protocols, in the order of detection
 * </pre>
 *
 * A connection belongs to one event loop at a time, and all share one loop until it is busy. Event
 * loops never block: the engine's publish is asynchronous, its answers come back through the
 * connection's mailbox.
 */
@NullMarked
package io.blipmq.gateway;

import org.jspecify.annotations.NullMarked;
