package io.blipmq.gateway.mqtt;

import io.blipmq.api.Headers;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.internal.BrokerTables;
import io.blipmq.core.Broker;
import io.blipmq.gateway.mqtt.packet.ClientPacket;
import io.blipmq.gateway.mqtt.packet.MqttPublishEncoder;
import io.blipmq.gateway.mqtt.packet.Properties;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts between MQTT's packets and the engine's messages, as docs/protocols.md describes.
 * Stateless.
 */
final class MessageMapping {
  static final String CONTENT_TYPE = "content-type";
  static final String RESPONSE_TOPIC = "response-topic";
  static final String CORRELATION_DATA = "correlation-data";

  /** The user property that is the message's key. */
  static final String KEY = "blip-key";

  private static final String OWN = "mqtt-";
  private static final String QOS = "mqtt-qos";
  private static final String PAYLOAD_FORMAT = "mqtt-payload-format";
  private static final String NO_LOCAL = "mqtt-no-local";

  /** The header for user properties that cannot be headers, such as duplicate or empty names. */
  private static final String USER_PROPERTIES = "mqtt-user-properties";

  private static final long LESS_THAN_A_SECOND = 999;

  private static final Set<String> TAKEN =
      Set.of(CONTENT_TYPE, RESPONSE_TOPIC, CORRELATION_DATA, KEY);

  private MessageMapping() {}

  /**
   * Builds the message of a PUBLISH.
   *
   * @param publisher the pseudonym of a client that must not get it back; null if it may
   * @param createdMillis when it arrived, in epoch milliseconds; 0 for now
   */
  static Message message(
      ClientPacket.Publish publish, @Nullable String publisher, long createdMillis) {
    Properties properties = publish.properties();
    byte[] payload = publish.payload();
    Message.Builder message =
        Message.builder(payload)
            .qos(publish.qos() == 0 ? QoS.AT_MOST_ONCE : QoS.AT_LEAST_ONCE)
            .ttlMillis(ttlMillis(properties.messageExpirySeconds()))
            .createdMillis(createdMillis);
    if (publish.qos() == 2) {
      message.header(QOS, "2");
    }
    if (publish.retain()) {
      message.header(BrokerTables.WAS_RETAINED, "1");
    }
    if (publisher != null) {
      message.header(NO_LOCAL, publisher);
    }
    if (properties != Properties.NONE) {
      properties(properties, message);
    }
    return message.build();
  }

  /**
   * An expiry interval of 0 reaches only connected subscribers, so it maps to less than a second.
   */
  private static long ttlMillis(long seconds) {
    return seconds < 0 ? 0 : Math.max(LESS_THAN_A_SECOND, seconds * 1_000);
  }

  private static void properties(Properties properties, Message.Builder message) {
    if (properties.payloadFormat() >= 0) {
      message.header(PAYLOAD_FORMAT, Integer.toString(properties.payloadFormat()));
    }
    header(message, CONTENT_TYPE, properties.contentType());
    header(message, RESPONSE_TOPIC, properties.responseTopic());
    byte[] correlation = properties.correlationData();
    if (correlation != null) {
      message.header(CORRELATION_DATA, Base64.getEncoder().encodeToString(correlation));
    }
    List<String> pairs = properties.userProperties();
    boolean plain = arePlain(pairs);
    for (int i = 0; plain && i < pairs.size(); i += 2) {
      if (pairs.get(i).equals(KEY)) {
        message.key(pairs.get(i + 1));
      } else {
        message.header(pairs.get(i), pairs.get(i + 1));
      }
    }
    if (!plain) {
      message.header(USER_PROPERTIES, packed(pairs));
    }
  }

  private static void header(Message.Builder message, String name, @Nullable String value) {
    if (value != null) {
      message.header(name, value);
    }
  }

  /** Returns whether user properties can become headers: each name is unique and not reserved. */
  private static boolean arePlain(List<String> pairs) {
    if (pairs.size() > Headers.MAX_COUNT) {
      return false;
    }
    Set<String> names = new HashSet<>();
    for (int i = 0; i < pairs.size(); i += 2) {
      String name = pairs.get(i);
      boolean taken = TAKEN.contains(name) && !name.equals(KEY);
      if (taken
          || name.isEmpty()
          || name.length() > Headers.MAX_NAME_LENGTH
          || name.startsWith(OWN)
          || !names.add(name)) {
        return false;
      }
    }
    return true;
  }

  private static String packed(List<String> pairs) {
    StringBuilder all = new StringBuilder();
    Base64.Encoder base64 = Base64.getEncoder().withoutPadding();
    for (int i = 0; i < pairs.size(); i++) {
      all.append(i == 0 ? "" : ".")
          .append(base64.encodeToString(pairs.get(i).getBytes(StandardCharsets.UTF_8)));
    }
    return all.toString();
  }

  private static List<String> unpacked(String packed) {
    List<String> pairs = new ArrayList<>();
    try {
      for (String text : packed.split("\\.", -1)) {
        pairs.add(new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8));
      }
    } catch (IllegalArgumentException e) {
      // Another protocol has put something else in this header, so it is ignored.
      return List.of();
    }
    return pairs.size() % 2 == 0 ? pairs : List.of();
  }

  /** Returns the MQTT QoS that the message was published with. */
  static int qos(Message message) {
    if (message.qos() == QoS.AT_MOST_ONCE) {
      return 0;
    }
    return message.headers().size() > 0 && "2".equals(message.headers().getOrNull(QOS)) ? 2 : 1;
  }

  /** Returns whether the message was published with the retain flag. */
  static boolean retain(Message message) {
    return message.headers().size() > 0
        && message.headers().getOrNull(BrokerTables.WAS_RETAINED) != null;
  }

  /** Returns the pseudonym of the publisher that must not get the message back, or null. */
  static @Nullable String noLocal(Message message) {
    return message.headers().size() == 0 ? null : message.headers().getOrNull(NO_LOCAL);
  }

  /** Sets a message's MQTT 5 properties on the encoder [MQTT-3.3.2-6]. */
  static void properties(Message message, Broker broker, MqttPublishEncoder encoder) {
    if (message.ttlMillis() > 0) {
      long left = message.ttlMillis() - broker.clock().ageMillis(message.receivedMillis());
      long seconds = message.ttlMillis() <= LESS_THAN_A_SECOND ? 0 : (left + 999) / 1_000;
      encoder.expirySeconds(Math.clamp(seconds, 0, 0xFFFF_FFFFL));
    }
    Headers headers = message.headers();
    if (headers.size() == 0 && message.keyOrNull() == null) {
      return;
    }
    String format = headers.getOrNull(PAYLOAD_FORMAT);
    if (format != null) {
      encoder.payloadFormat(format.equals("1") ? 1 : 0);
    }
    encoder.contentType(headers.getOrNull(CONTENT_TYPE));
    encoder.response(responseTopic(headers), correlation(headers));
    encoder.userProperties(userProperties(message));
  }

  /**
   * Returns null unless the header is a valid topic name; other protocols can set any text
   * [MQTT-3.3.2-14].
   */
  private static @Nullable String responseTopic(Headers headers) {
    String topic = headers.getOrNull(RESPONSE_TOPIC);
    boolean isName =
        topic != null && !topic.isEmpty() && topic.indexOf('+') < 0 && topic.indexOf('#') < 0;
    return isName ? topic : null;
  }

  private static byte @Nullable [] correlation(Headers headers) {
    String text = headers.getOrNull(CORRELATION_DATA);
    if (text == null) {
      return null;
    }
    byte[] bytes;
    try {
      bytes = Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      // Another protocol has set the header to plain text.
      bytes = text.getBytes(StandardCharsets.UTF_8);
    }
    return bytes.length > 0xFFFF ? null : bytes;
  }

  /** Replaces the senders that a client has packed with the broker's, if there is one. */
  private static List<String> withSender(List<String> packed, @Nullable String sender) {
    List<String> pairs = new ArrayList<>(packed.size() + 2);
    for (int i = 0; i + 1 < packed.size(); i += 2) {
      if (!Message.SENDER.equalsIgnoreCase(packed.get(i))) {
        pairs.addAll(packed.subList(i, i + 2));
      }
    }
    if (sender != null) {
      pairs.addAll(List.of(Message.SENDER, sender));
    }
    return pairs;
  }

  private static List<String> userProperties(Message message) {
    Headers headers = message.headers();
    String packed = headers.getOrNull(USER_PROPERTIES);
    if (packed != null) {
      return withSender(unpacked(packed), headers.getOrNull(Message.SENDER));
    }
    List<String> pairs = new ArrayList<>(2 * headers.size() + 2);
    String key = message.keyOrNull();
    if (key != null) {
      pairs.add(KEY);
      pairs.add(key);
    }
    for (int i = 0; i < headers.size(); i++) {
      String name = headers.name(i);
      if (!TAKEN.contains(name) && !name.startsWith(OWN)) {
        pairs.add(name);
        pairs.add(headers.value(i));
      }
    }
    return pairs;
  }
}
