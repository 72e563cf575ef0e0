package io.blipmq.connectors.bridge;

import io.blipmq.api.internal.Printable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The properties of a packet (MQTT 5, 2.2.2). One thread. */
final class MqttProperties {
  static final int PAYLOAD_FORMAT = 0x01;
  static final int MESSAGE_EXPIRY = 0x02;
  static final int CONTENT_TYPE = 0x03;
  static final int RESPONSE_TOPIC = 0x08;
  static final int CORRELATION_DATA = 0x09;
  static final int SESSION_EXPIRY = 0x11;
  static final int SERVER_KEEP_ALIVE = 0x13;
  static final int REASON = 0x1F;
  static final int RECEIVE_MAXIMUM = 0x21;
  static final int MAXIMUM_QOS = 0x24;
  static final int RETAIN_AVAILABLE = 0x25;
  static final int USER_PROPERTY = 0x26;
  static final int MAXIMUM_PACKET_SIZE = 0x27;

  private static final int SUBSCRIPTION_IDENTIFIER = 0x0B;

  private final Map<Integer, Object> values = new HashMap<>();

  /** The user properties, as alternating names and values. */
  private final List<String> user = new ArrayList<>();

  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

  /** Reads the properties from a packet's body, and advances the buffer past them. */
  static MqttProperties read(ByteBuffer body) throws IOException {
    MqttProperties properties = new MqttProperties();
    try {
      int length = variable(body);
      ByteBuffer own = body.slice(body.position(), length);
      body.position(body.position() + length);
      while (own.hasRemaining()) {
        properties.readOne(own);
      }
      return properties;
    } catch (BufferUnderflowException | IndexOutOfBoundsException | IllegalArgumentException e) {
      throw new IOException("the MQTT broker sent malformed properties", e);
    }
  }

  private void readOne(ByteBuffer own) throws IOException {
    int id = own.get();
    switch (id) {
      case PAYLOAD_FORMAT, 0x17, 0x19, MAXIMUM_QOS, RETAIN_AVAILABLE, 0x28, 0x29, 0x2A ->
          values.put(id, own.get() & 0xFFL);
      case SERVER_KEEP_ALIVE, RECEIVE_MAXIMUM, 0x22, 0x23 ->
          values.put(id, own.getShort() & 0xFFFFL);
      case MESSAGE_EXPIRY, SESSION_EXPIRY, 0x18, MAXIMUM_PACKET_SIZE ->
          values.put(id, own.getInt() & 0xFFFF_FFFFL);
      case SUBSCRIPTION_IDENTIFIER -> variable(own);
      case CONTENT_TYPE, RESPONSE_TOPIC, 0x12, 0x15, 0x1A, 0x1C, REASON ->
          values.put(id, text(own));
      case CORRELATION_DATA, 0x16 -> values.put(id, binary(own));
      case USER_PROPERTY -> {
        user.add(text(own));
        user.add(text(own));
      }
      default -> throw new IOException("the MQTT broker sent the unknown property " + id);
    }
  }

  long number(int id, long otherwise) {
    return values.get(id) instanceof Long value ? value : otherwise;
  }

  @Nullable String text(int id) {
    return values.get(id) instanceof String value ? value : null;
  }

  byte @Nullable [] binary(int id) {
    return values.get(id) instanceof byte[] value ? value : null;
  }

  /** Returns a reason code and the broker's reason string, to be appended to a sentence. */
  String describe(int reason) {
    String words = text(REASON);
    return ", reason 0x%02X%s"
        .formatted(reason, words == null ? "" : " (" + Printable.of(words) + ")");
  }

  List<String> user() {
    return user;
  }

  MqttProperties withShort(int id, int value) {
    bytes.write(id);
    bytes.write(value >>> 8);
    bytes.write(value);
    return this;
  }

  MqttProperties withInt(int id, long value) {
    bytes.write(id);
    bytes.writeBytes(ByteBuffer.allocate(Integer.BYTES).putInt((int) value).array());
    return this;
  }

  MqttProperties withText(int id, String value) {
    return withBinary(id, value.getBytes(StandardCharsets.UTF_8));
  }

  MqttProperties withBinary(int id, byte[] value) {
    bytes.write(id);
    write(bytes, value);
    return this;
  }

  MqttProperties withUser(String name, String value) {
    withText(USER_PROPERTY, name);
    write(bytes, value.getBytes(StandardCharsets.UTF_8));
    return this;
  }

  /** Writes the properties, preceded by their length. */
  void writeTo(ByteArrayOutputStream out) {
    writeVariable(out, bytes.size());
    out.writeBytes(bytes.toByteArray());
  }

  static String text(ByteBuffer in) {
    return new String(binary(in), StandardCharsets.UTF_8);
  }

  private static byte[] binary(ByteBuffer in) {
    byte[] value = new byte[in.getShort() & 0xFFFF];
    in.get(value);
    return value;
  }

  private static int variable(ByteBuffer in) {
    int value = 0;
    for (int shift = 0; shift < 28; shift += 7) {
      int b = in.get();
      value |= (b & 0x7F) << shift;
      if (b >= 0) {
        return value;
      }
    }
    throw new IllegalArgumentException(
        "a number is encoded in more than the four bytes that MQTT allows");
  }

  static void writeVariable(ByteArrayOutputStream out, int value) {
    int rest = value;
    while (rest > 0x7F) {
      out.write((rest & 0x7F) | 0x80);
      rest >>>= 7;
    }
    out.write(rest);
  }

  static void write(ByteArrayOutputStream out, String text) {
    write(out, text.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes bytes, preceded by their length. */
  static void write(ByteArrayOutputStream out, byte[] value) {
    out.write(value.length >>> 8);
    out.write(value.length);
    out.writeBytes(value);
  }
}
