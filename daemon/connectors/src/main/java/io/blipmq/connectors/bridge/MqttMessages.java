package io.blipmq.connectors.bridge;

import io.blipmq.api.BlipException;
import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Requester;
import io.blipmq.api.internal.BrokerTables;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts messages to PUBLISH packets and back, as docs/protocols.md describes. Stateless. */
final class MqttMessages {
  private static final String CONTENT_TYPE = "content-type";
  private static final String KEY = "blip-key";

  /** The prefix of the local broker's internal MQTT headers, which are not forwarded. */
  private static final String INTERNAL_PREFIX = "mqtt-";

  private static final int PUBLISH = 0x30;
  private static final int AT_LEAST_ONCE = 0x02;
  private static final int RETAINED = 0x01;
  private static final int MAX_TEXT_BYTES = 0xFFFF;

  /**
   * The limit for user properties. It leaves three headers for other properties and three for the
   * bridge.
   */
  private static final int MAX_HEADERS = Headers.MAX_COUNT - 6;

  private MqttMessages() {}

  /**
   * Encodes a message as a PUBLISH packet.
   *
   * @param packetId the identifier at QoS 1; 0 at QoS 0
   * @param v5 false for version 3.1.1, which has no properties
   * @throws BlipException.TooLarge if a header is longer than MQTT allows
   * @throws BlipException.InvalidRequest if a text has characters that MQTT does not allow
   */
  static byte[] publish(String topic, Message message, int packetId, boolean retained, boolean v5) {
    ByteArrayOutputStream body = new ByteArrayOutputStream(topic.length() + message.size() + 64);
    MqttProperties.write(body, checked(topic));
    if (packetId > 0) {
      body.write(packetId >>> 8);
      body.write(packetId);
    }
    if (v5) {
      properties(message).writeTo(body);
    }
    message.readPayload(body::write);
    return packet(PUBLISH | (packetId > 0 ? AT_LEAST_ONCE : 0) | (retained ? RETAINED : 0), body);
  }

  /** Prepends the fixed header to a packet's body. */
  static byte[] packet(int first, ByteArrayOutputStream body) {
    ByteArrayOutputStream packet = new ByteArrayOutputStream(body.size() + 5);
    packet.write(first);
    MqttProperties.writeVariable(packet, body.size());
    packet.writeBytes(body.toByteArray());
    return packet.toByteArray();
  }

  private static MqttProperties properties(Message message) {
    MqttProperties properties = new MqttProperties();
    if (message.ttlMillis() > 0) {
      properties.withInt(
          MqttProperties.MESSAGE_EXPIRY,
          Math.clamp(Math.ceilDiv(message.ttlMillis(), 1_000), 1, 0xFFFF_FFFFL));
    }
    String key = message.keyOrNull();
    if (key != null) {
      properties.withUser(KEY, checked(key));
    }
    Headers headers = message.headers();
    for (int i = 0; i < headers.size(); i++) {
      String value = checked(headers.value(i));
      switch (headers.name(i)) {
        case CONTENT_TYPE -> properties.withText(MqttProperties.CONTENT_TYPE, value);
        case Requester.RESPONSE_TOPIC -> {
          if (!value.isEmpty() && value.indexOf('+') < 0 && value.indexOf('#') < 0) {
            properties.withText(MqttProperties.RESPONSE_TOPIC, value);
          }
        }
        case Requester.CORRELATION_DATA ->
            properties.withBinary(MqttProperties.CORRELATION_DATA, correlation(value));
        case String name when name.startsWith(INTERNAL_PREFIX) -> {}
        case String name -> properties.withUser(checked(name), value);
      }
    }
    return properties;
  }

  private static String checked(String text) {
    if (text.length() > MAX_TEXT_BYTES / 3
        && text.getBytes(StandardCharsets.UTF_8).length > MAX_TEXT_BYTES) {
      throw new BlipException.TooLarge(
          "a header is longer than " + MAX_TEXT_BYTES + " bytes, the most that MQTT can carry");
    }
    if (text.codePoints().anyMatch(MqttMessages::isForbidden)) {
      throw new BlipException.InvalidRequest(
          "the topic, the key or a header contains a control character, which MQTT cannot carry");
    }
    return text;
  }

  /** A broker may close the connection whenever it receives such a character [MQTT 5, 1.5.4]. */
  private static boolean isForbidden(int c) {
    return Character.isISOControl(c) || (c & 0xFFFE) == 0xFFFE || (c >= 0xFDD0 && c <= 0xFDEF);
  }

  private static byte[] correlation(String text) {
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      // Another protocol has set the header to plain text.
      return text.getBytes(StandardCharsets.UTF_8);
    }
  }

  /**
   * Builds the message of a PUBLISH packet. If user properties share a name, the first one wins.
   * Those beyond the limit for headers are dropped.
   */
  static Message message(MqttProperties properties, byte[] payload, int qos, boolean retained) {
    Message.Builder message =
        Message.builder(payload).qos(qos == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE);
    long seconds = properties.number(MqttProperties.MESSAGE_EXPIRY, 0);
    message.ttlMillis(seconds * 1_000);
    Headers headers = Headers.empty();
    List<String> user = properties.user();
    for (int i = 0; i < user.size(); i += 2) {
      String name = user.get(i);
      if (name.equals(KEY)) {
        message.key(user.get(i + 1));
      } else if (isHeader(name)
          && headers.size() < MAX_HEADERS
          && headers.getOrNull(name) == null) {
        headers = headers.with(name, user.get(i + 1));
      }
    }
    headers = with(headers, CONTENT_TYPE, properties.text(MqttProperties.CONTENT_TYPE));
    headers =
        with(headers, Requester.RESPONSE_TOPIC, properties.text(MqttProperties.RESPONSE_TOPIC));
    headers = with(headers, BrokerTables.WAS_RETAINED, retained ? "1" : null);
    byte[] correlation = properties.binary(MqttProperties.CORRELATION_DATA);
    if (correlation != null) {
      String text = Base64.getEncoder().encodeToString(correlation);
      headers = headers.with(Requester.CORRELATION_DATA, text);
    }
    return message.headers(headers).build();
  }

  private static boolean isHeader(String name) {
    return !name.isEmpty()
        && name.length() <= Headers.MAX_NAME_LENGTH
        && !name.startsWith(INTERNAL_PREFIX);
  }

  private static Headers with(Headers headers, String name, @Nullable String value) {
    return value == null ? headers : headers.with(name, value);
  }
}
