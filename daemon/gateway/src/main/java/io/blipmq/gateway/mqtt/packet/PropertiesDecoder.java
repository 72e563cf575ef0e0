package io.blipmq.gateway.mqtt.packet;

import static io.blipmq.gateway.mqtt.packet.MalformedPacketException.malformed;
import static io.blipmq.gateway.mqtt.packet.MalformedPacketException.protocolError;

import io.netty.buffer.ByteBuf;

/**
 * Decodes properties, and checks that each is allowed in its packet, not repeated, and in range.
 */
final class PropertiesDecoder {
  private PropertiesDecoder() {}

  /** Reads the properties, which their length precedes. */
  static Properties decode(ByteBuf in, int type) {
    int length = PacketFields.varint(in, "property length");
    if (length > in.readableBytes()) {
      throw malformed("the property length " + length + " exceeds the rest of the packet");
    }
    if (length == 0) {
      return Properties.NONE;
    }
    ByteBuf own = in.readSlice(length);
    Properties properties = new Properties();
    long seen = 0;
    while (own.isReadable()) {
      int id = PacketFields.varint(own, "property identifier");
      if (!PropertyDescriptor.allowed(id, type)) {
        throw malformed("property 0x%02X is not allowed in this packet".formatted(id));
      }
      if ((seen & 1L << id) != 0) {
        throw protocolError("property 0x%02X appears twice".formatted(id));
      }
      seen |= id == PropertyDescriptor.USER_PROPERTY ? 0 : 1L << id;
      read(own, id, type, properties);
      PacketFields.checkEntries(properties.userProperties().size() / 2, "user properties");
    }
    if (properties.authenticationData != null && properties.authenticationMethod == null) {
      throw protocolError("authentication data without a method");
    }
    return properties;
  }

  private static void read(ByteBuf in, int id, int type, Properties into) {
    switch (id) {
      case PropertyDescriptor.PAYLOAD_FORMAT -> into.payloadFormat = flag(in, id);
      case PropertyDescriptor.MESSAGE_EXPIRY ->
          into.messageExpirySeconds = PacketFields.u32(in, "message expiry interval");
      case PropertyDescriptor.CONTENT_TYPE -> into.contentType = Utf8.read(in, "content type");
      case PropertyDescriptor.RESPONSE_TOPIC -> into.responseTopic = responseTopic(in);
      case PropertyDescriptor.CORRELATION_DATA ->
          into.correlationData = PacketFields.binary(in, "correlation data");
      case PropertyDescriptor.SUBSCRIPTION_IDENTIFIER ->
          into.subscriptionIdentifier = subscriptionIdentifier(in, type);
      case PropertyDescriptor.SESSION_EXPIRY ->
          into.sessionExpirySeconds = PacketFields.u32(in, "session expiry interval");
      case PropertyDescriptor.AUTHENTICATION_METHOD ->
          into.authenticationMethod = Utf8.read(in, "authentication method");
      case PropertyDescriptor.AUTHENTICATION_DATA ->
          into.authenticationData = PacketFields.binary(in, "authentication data");
      case PropertyDescriptor.REQUEST_PROBLEM_INFORMATION ->
          into.requestProblemInformation = flag(in, id);
      case PropertyDescriptor.REQUEST_RESPONSE_INFORMATION ->
          into.requestResponseInformation = flag(in, id);
      case PropertyDescriptor.WILL_DELAY ->
          into.willDelaySeconds = PacketFields.u32(in, "will delay interval");
      case PropertyDescriptor.REASON_STRING -> into.reasonString = Utf8.read(in, "reason string");
      case PropertyDescriptor.RECEIVE_MAXIMUM ->
          into.receiveMaximum = notZero(PacketFields.u16(in, "receive maximum"), "receive maximum");
      case PropertyDescriptor.TOPIC_ALIAS_MAXIMUM ->
          into.topicAliasMaximum = PacketFields.u16(in, "topic alias maximum");
      case PropertyDescriptor.TOPIC_ALIAS -> into.topicAlias = topicAlias(in);
      case PropertyDescriptor.MAXIMUM_PACKET_SIZE -> {
        into.maximumPacketSize = PacketFields.u32(in, "maximum packet size");
        if (into.maximumPacketSize == 0) {
          throw protocolError("maximum packet size is 0");
        }
      }
      default ->
          into.addUserProperty(
              Utf8.read(in, "name of a user property"), Utf8.read(in, "value of a user property"));
    }
  }

  private static int flag(ByteBuf in, int id) {
    int value = PacketFields.u8(in, "property");
    if (value > 1) {
      throw protocolError("property 0x%02X is %d; use 0 or 1".formatted(id, value));
    }
    return value;
  }

  private static int notZero(int value, String what) {
    if (value == 0) {
      throw protocolError(what + " is 0");
    }
    return value;
  }

  /** Reads a response topic, which must not contain wildcards [MQTT-3.3.2-14]. */
  private static String responseTopic(ByteBuf in) {
    String topic = Utf8.read(in, "response topic");
    if (topic.isEmpty() || topic.indexOf('+') >= 0 || topic.indexOf('#') >= 0) {
      throw protocolError("response topic \"" + topic + "\"; use a topic without wildcards");
    }
    return topic;
  }

  private static int topicAlias(ByteBuf in) {
    int alias = PacketFields.u16(in, "topic alias");
    if (alias == 0) {
      throw MalformedPacketException.of(ReasonCode.TOPIC_ALIAS_INVALID, "topic alias is 0");
    }
    return alias;
  }

  private static int subscriptionIdentifier(ByteBuf in, int type) {
    int value = PacketFields.varint(in, "subscription identifier");
    if (type == PacketDescriptor.PUBLISH) {
      // [MQTT-3.3.4-6]
      throw protocolError("a client must not publish with a subscription identifier");
    }
    return notZero(value, "subscription identifier");
  }
}
