/**
 * MQTT 3.1, 3.1.1 and 5, as docs/mqtt.md describes it. Only {@link
 * io.blipmq.gateway.mqtt.MqttProtocol} is seen from outside.
 *
 * <pre>
 *   bytes ─▶ MqttConnection ─ packets ─▶ ConnectAdmission ─▶ Sessions: one connection per session
 *                  │                                     │
 *                  │                                     ▼
 *                  ├─▶ PublishFlow ─▶ engine          Session: filters, packet identifiers
 *                  │       └─▶ the retained messages     │
 *                  ├─▶ SubscribeFlow ─▶ engine sets, groups
 *                  └─▶ DeliveryFlow ◀─ SessionFeed × n ◀─ engine consumers
 *                          └─ PublishWriter ─▶ OutboundBuffer
 *   Wills, SystemTopics: the broker's own publishes
 * </pre>
 *
 * <p>A connection and its session run on the connection's event loop, except that the engine posts
 * answers and readiness into its mailbox from any thread. A session goes from one connection to the
 * next through {@link io.blipmq.gateway.mqtt.Sessions}, whose lock makes the previous loop's writes
 * visible. State that must survive a restart is in the engine; see docs/decisions/mqtt.md.
 */
@NullMarked
package io.blipmq.gateway.mqtt;

import org.jspecify.annotations.NullMarked;
