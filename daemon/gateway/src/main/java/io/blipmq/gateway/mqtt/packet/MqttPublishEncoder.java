package io.blipmq.gateway.mqtt.packet;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes PUBLISH directly into the outbound buffer. It makes two passes over the properties, the
 * first for their length. It allocates nothing for a message without properties. Used by one
 * thread.
 */
public final class MqttPublishEncoder {
  private static final int[] NO_IDENTIFIERS = {};

  private boolean five;
  private int payloadFormat = Properties.ABSENT;
  private long expirySeconds = Properties.ABSENT;
  private @Nullable String contentType;
  private @Nullable String responseTopic;
  private byte @Nullable [] correlationData;
  private int alias;
  private int[] identifiers = NO_IDENTIFIERS;
  private List<String> userProperties = List.of();

  /** Begins a message for a client of that version, without properties. */
  public void begin(int version) {
    five = version == PacketDescriptor.VERSION_5;
    if (!five) {
      // Earlier versions never read the properties.
      return;
    }
    payloadFormat = Properties.ABSENT;
    expirySeconds = Properties.ABSENT;
    contentType = null;
    responseTopic = null;
    correlationData = null;
    alias = 0;
    identifiers = NO_IDENTIFIERS;
    userProperties = List.of();
  }

  /** Sets the remaining time to live. */
  public void expirySeconds(long seconds) {
    expirySeconds = seconds;
  }

  public void payloadFormat(int format) {
    payloadFormat = format;
  }

  public void contentType(@Nullable String type) {
    contentType = type;
  }

  /** Sets the response topic and the correlation data. */
  public void response(@Nullable String topic, byte @Nullable [] correlation) {
    responseTopic = topic;
    correlationData = correlation;
  }

  public void alias(int number) {
    alias = number;
  }

  public void identifiers(int[] numbers) {
    identifiers = numbers;
  }

  /** Sets the user properties, as alternating names and values. */
  public void userProperties(List<String> pairs) {
    userProperties = pairs;
  }

  /** The length of the packet. */
  public long bytes(int topicBytes, int qos, int payloadBytes) {
    long length = remaining(topicBytes, qos, payloadBytes, five ? properties(null) : 0);
    return 1L
        + PacketDescriptor.varintBytes((int) Math.min(length, PacketDescriptor.MAX_LENGTH))
        + length;
  }

  /**
   * Writes everything except the payload.
   *
   * @param flags DUP, QoS and RETAIN as in the first byte
   * @param topic in UTF-8; empty if the alias replaces it
   * @return the space for the payload, which must be filled before anything else is written
   */
  public ByteBuffer encode(ByteBuf out, int flags, byte[] topic, int packetId, int payloadBytes) {
    return write(out, flags, topic, packetId, payloadBytes, payloadBytes);
  }

  /** Like {@link #encode}, but leaves no space, because the caller appends the payload. */
  public void encodeHeader(ByteBuf out, int flags, byte[] topic, int packetId, int payloadBytes) {
    var ignored = write(out, flags, topic, packetId, payloadBytes, 0);
  }

  private ByteBuffer write(
      ByteBuf out, int flags, byte[] topic, int packetId, int payloadBytes, int spaceBytes) {
    int qos = flags >> 1 & 3;
    int properties = five ? properties(null) : 0;
    int remaining = (int) remaining(topic.length, qos, payloadBytes, properties);
    int bytes = 1 + PacketDescriptor.varintBytes(remaining) + remaining - payloadBytes + spaceBytes;
    int start = out.writerIndex();
    out.ensureWritable(bytes);
    ByteBuffer packet = out.internalNioBuffer(start, bytes);
    packet.put((byte) (PacketDescriptor.PUBLISH << 4 | flags));
    varint(packet, remaining);
    packet.putShort((short) topic.length).put(topic);
    if (qos > 0) {
      packet.putShort((short) packetId);
    }
    if (five) {
      varint(packet, properties);
    }
    if (properties > 0) {
      out.writerIndex(start + bytes - packet.remaining());
      properties(out);
      packet = out.internalNioBuffer(out.writerIndex(), spaceBytes);
    }
    out.writerIndex(start + bytes);
    return packet;
  }

  private static void varint(ByteBuffer out, int value) {
    int rest = value;
    for (; rest > 0x7F; rest >>>= 7) {
      out.put((byte) (rest | 0x80));
    }
    out.put((byte) rest);
  }

  private long remaining(int topicBytes, int qos, int payloadBytes, int properties) {
    return 2L
        + topicBytes
        + (qos > 0 ? 2 : 0)
        + (five ? PacketDescriptor.varintBytes(properties) + properties : 0)
        + payloadBytes;
  }

  /** Writes the properties unless the buffer is null, and returns their length. */
  private int properties(@Nullable ByteBuf out) {
    int length = 0;
    if (payloadFormat >= 0) {
      length += 2;
      if (out != null) {
        out.writeByte(PropertyDescriptor.PAYLOAD_FORMAT).writeByte(payloadFormat);
      }
    }
    if (expirySeconds >= 0) {
      length += 5;
      if (out != null) {
        out.writeByte(PropertyDescriptor.MESSAGE_EXPIRY).writeInt((int) expirySeconds);
      }
    }
    if (alias > 0) {
      length += 3;
      if (out != null) {
        out.writeByte(PropertyDescriptor.TOPIC_ALIAS).writeShort(alias);
      }
    }
    length += text(out, PropertyDescriptor.CONTENT_TYPE, contentType);
    length += text(out, PropertyDescriptor.RESPONSE_TOPIC, responseTopic);
    byte[] correlation = correlationData;
    if (correlation != null) {
      length += 3 + correlation.length;
      if (out != null) {
        out.writeByte(PropertyDescriptor.CORRELATION_DATA).writeShort(correlation.length);
        out.writeBytes(correlation);
      }
    }
    for (int identifier : identifiers) {
      length += 1 + PacketDescriptor.varintBytes(identifier);
      if (out != null) {
        out.writeByte(PropertyDescriptor.SUBSCRIPTION_IDENTIFIER);
        PacketEncoder.varint(out, identifier);
      }
    }
    return length + userProperties(out);
  }

  private int userProperties(@Nullable ByteBuf out) {
    int length = 0;
    for (int i = 0; i < userProperties.size(); i += 2) {
      String name = userProperties.get(i);
      String value = userProperties.get(i + 1);
      if (!Utf8.fits(name) || !Utf8.fits(value)) {
        continue;
      }
      int nameBytes = Utf8.bytes(name);
      int valueBytes = Utf8.bytes(value);
      length += 5 + nameBytes + valueBytes;
      if (out != null) {
        out.writeByte(PropertyDescriptor.USER_PROPERTY);
        Utf8.write(out, name, nameBytes);
        Utf8.write(out, value, valueBytes);
      }
    }
    return length;
  }

  private static int text(@Nullable ByteBuf out, int id, @Nullable String text) {
    if (text == null || !Utf8.fits(text)) {
      return 0;
    }
    int bytes = Utf8.bytes(text);
    if (out != null) {
      out.writeByte(id);
      Utf8.write(out, text, bytes);
    }
    return 3 + bytes;
  }
}
