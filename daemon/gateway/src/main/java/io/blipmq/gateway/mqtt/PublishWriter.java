package io.blipmq.gateway.mqtt;

import io.blipmq.api.Message;
import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.blipmq.gateway.mqtt.packet.MqttPublishEncoder;
import io.blipmq.gateway.mqtt.packet.PacketDescriptor;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;

/**
 * Encodes PUBLISH packets into one client's outbound buffer. Used on the connection's event loop.
 */
final class PublishWriter {
  static final int DUP = 8;

  private static final int MAX_ALIASES = 64;

  private static final byte[] NO_TOPIC = {};

  private final Peer peer;
  private final MqttPublishEncoder encoder = new MqttPublishEncoder();
  private final Map<String, Integer> aliases = new HashMap<>(0);
  private final int maxAliases;
  private final boolean limited;
  private long payloadBytes;

  PublishWriter(Peer peer) {
    this.peer = peer;
    this.maxAliases = Math.min(MAX_ALIASES, peer.terms().topicAliasMaximum());
    this.limited = peer.terms().maximumPacketSize() < PacketDescriptor.MAX_LENGTH;
  }

  /**
   * Returns whether the packet is within the client's limit. If not, it counts as delivered
   * [MQTT-3.1.2-24].
   */
  boolean fits(Route route, int qos, Message message) {
    if (!limited) {
      return true;
    }
    begin(route, message);
    long bytes = encoder.bytes(route.utf8().length, qos, message.size());
    long max = peer.terms().maximumPacketSize();
    if (bytes > max) {
      peer.client()
          .dropped(
              Cause.TOO_LARGE,
              "a message of %s needs a packet of %d bytes, but this subscriber accepts at most %d"
                  .formatted(route.topic(), bytes, max));
    }
    return bytes <= max;
  }

  /**
   * Encodes a message.
   *
   * @param flags QoS and perhaps DUP, as they are in the first byte
   */
  void write(Route route, int flags, int packetId, Message message) {
    begin(route, message);
    byte[] topic = route.utf8();
    if (maxAliases > 0) {
      topic = alias(route, flags >> 1 & 3, message.size());
    }
    boolean retain =
        route.retain() || (route.retainAsPublished() && MessageMapping.retain(message));
    int allFlags = flags | (retain ? 1 : 0);
    OutboundBuffer out = peer.outbound();
    if (out.shouldShare(message.size())) {
      encoder.encodeHeader(out.buffer(), allFlags, topic, packetId, message.size());
      // Keeping the array is safe, because the engine never reuses a message's bytes.
      message.readPayload(out::share);
    } else {
      ByteBuffer payload = encoder.encode(out.buffer(), allFlags, topic, packetId, message.size());
      message.readPayload(payload::put);
    }
    payloadBytes += message.size();
  }

  /** Adds the bytes written since the last call to the broker's statistics. */
  void count() {
    peer.hub().systemTopics().countSent(payloadBytes);
    payloadBytes = 0;
  }

  private void begin(Route route, Message message) {
    encoder.begin(peer.version());
    if (peer.five()) {
      MessageMapping.properties(message, peer.services().broker(), encoder);
      encoder.identifiers(route.identifiers());
    }
  }

  /**
   * Returns the topic to send: the name in the first packet with an alias, and none in later ones.
   */
  private byte[] alias(Route route, int qos, int size) {
    Integer known = aliases.get(route.topic());
    if (known != null) {
      encoder.alias(known);
      return NO_TOPIC;
    }
    if (aliases.size() < maxAliases) {
      int alias = aliases.size() + 1;
      encoder.alias(alias);
      long bytes = encoder.bytes(route.utf8().length, qos, size);
      if (bytes <= peer.terms().maximumPacketSize()) {
        aliases.put(route.topic(), alias);
      } else {
        encoder.alias(0);
      }
    }
    return route.utf8();
  }
}
