/**
 * The packets of MQTT 3.1, 3.1.1 and 5 as bytes: strict decoding of what clients send, encoding of
 * what a server sends. Pure: no session, no engine, no I/O; one thread at a time.
 *
 * <pre>
 *   bytes ──▶ PacketSplitter ── fixed header, body ──▶ PacketDecoder ──▶ ClientPacket
 *                                        │                ├─ PropertiesDecoder
 *                                        │                └─ Utf8
 *                                        └──▶ MalformedPacketException: the one error, with the
 *                                             reason code that the specification demands
 *   PacketEncoder, MqttPublishEncoder ─▶ bytes
 * </pre>
 *
 * <p>Clauses are cited as [MQTT-3.3.1-2]; where the two specifications number them differently, the
 * number is that of version 5.
 *
 * <p>Where the specifications leave a choice:
 *
 * <ul>
 *   <li>A property that does not belong to its packet is malformed (0x81). One that is repeated or
 *       out of range is a protocol error (0x82), but topic alias 0 gets the more specific 0x94.
 *   <li>A wildcard in a topic name and an ill-formed filter are malformed. 0x8F and 0x90 are for
 *       well-formed names that are not accepted.
 *   <li>An unknown protocol version gets CONNACK 0x01, which every version can read. A malformed
 *       CONNECT gets its reason in version 5, and no answer in 3.1.1.
 *   <li>A first byte that can begin no packet is refused as soon as it arrives.
 *   <li>Of several faults, the first is reported: flags, the form of the remaining length, the
 *       type, then the fields in their order.
 * </ul>
 */
@NullMarked
package io.blipmq.gateway.mqtt.packet;

import org.jspecify.annotations.NullMarked;
