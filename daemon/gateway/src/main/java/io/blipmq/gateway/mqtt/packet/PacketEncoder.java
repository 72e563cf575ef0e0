package io.blipmq.gateway.mqtt.packet;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Appends the server's packets, except PUBLISH, to a buffer. */
public final class PacketEncoder {
  /** The size of a refusing CONNACK without a reason string. */
  public static final int REFUSAL_BYTES = 5;

  /** A longer reason string is truncated. */
  private static final int MAX_REASON_BYTES = 1_024;

  private PacketEncoder() {}

  /**
   * The properties of an MQTT 5 CONNACK.
   *
   * @param sessionExpirySeconds negative if the client's own value applies, as for the keep alive
   * @param assignedClientId null if the client has chosen its own
   */
  public record Granted(
      long sessionExpirySeconds,
      int keepAliveSeconds,
      @Nullable String assignedClientId,
      int receiveMaximum,
      int topicAliasMaximum,
      int maximumPacketSize) {}

  /** Writes an accepting CONNACK. MQTT 3.1 has no session present flag. */
  public static void connack(ByteBuf out, int version, boolean sessionPresent, Granted granted) {
    int start = begin(out, PacketDescriptor.CONNACK << 4);
    boolean present = sessionPresent && version != PacketDescriptor.VERSION_3_1;
    out.writeByte(present ? 1 : 0).writeByte(ReasonCode.SUCCESS);
    if (version == PacketDescriptor.VERSION_5) {
      int properties = begin(out);
      if (granted.sessionExpirySeconds() >= 0) {
        out.writeByte(PropertyDescriptor.SESSION_EXPIRY)
            .writeInt((int) granted.sessionExpirySeconds());
      }
      out.writeByte(PropertyDescriptor.RECEIVE_MAXIMUM).writeShort(granted.receiveMaximum());
      out.writeByte(PropertyDescriptor.MAXIMUM_PACKET_SIZE).writeInt(granted.maximumPacketSize());
      String assigned = granted.assignedClientId();
      if (assigned != null) {
        out.writeByte(PropertyDescriptor.ASSIGNED_CLIENT_IDENTIFIER);
        Utf8.write(out, assigned, Utf8.bytes(assigned));
      }
      out.writeByte(PropertyDescriptor.TOPIC_ALIAS_MAXIMUM).writeShort(granted.topicAliasMaximum());
      if (granted.keepAliveSeconds() >= 0) {
        out.writeByte(PropertyDescriptor.SERVER_KEEP_ALIVE).writeShort(granted.keepAliveSeconds());
      }
      end(out, properties);
    }
    end(out, start);
  }

  /** Writes a refusing CONNACK, in which session present is 0 [MQTT-3.2.2-6]. */
  public static void refusal(ByteBuf out, int version, int reason, String text) {
    int start = begin(out, PacketDescriptor.CONNACK << 4);
    out.writeByte(0);
    if (version == PacketDescriptor.VERSION_5) {
      out.writeByte(reason);
      reasonString(out, text);
    } else {
      out.writeByte(ReasonCode.old(reason));
    }
    end(out, start);
  }

  /**
   * Writes a CONNACK that redirects a client, only temporarily since the leader can change
   * [MQTT-4.13].
   *
   * @param server the leader's address; empty if it is unknown
   */
  public static void redirect(ByteBuf out, int version, Optional<String> server) {
    if (version != PacketDescriptor.VERSION_5 || server.isEmpty()) {
      refusal(out, version, ReasonCode.SERVER_UNAVAILABLE, "");
      return;
    }
    int start = begin(out, PacketDescriptor.CONNACK << 4);
    out.writeByte(0).writeByte(ReasonCode.USE_ANOTHER_SERVER);
    int properties = begin(out);
    out.writeByte(PropertyDescriptor.SERVER_REFERENCE);
    Utf8.write(out, server.get(), Utf8.bytes(server.get()));
    end(out, properties);
    end(out, start);
  }

  /**
   * Writes PUBACK, PUBREC, PUBREL or PUBCOMP.
   *
   * @param text the reason string; empty to omit it
   */
  public static void ack(
      ByteBuf out, int version, int type, int packetId, int reason, String text) {
    int flags = type == PacketDescriptor.PUBREL ? 2 : 0;
    if (version != PacketDescriptor.VERSION_5 || reason == ReasonCode.SUCCESS) {
      out.writeByte(type << 4 | flags).writeByte(2).writeShort(packetId);
      return;
    }
    int start = begin(out, type << 4 | flags);
    out.writeShort(packetId).writeByte(reason);
    if (!text.isEmpty()) {
      reasonString(out, text);
    }
    end(out, start);
  }

  /** Writes SUBACK or UNSUBACK. Before version 5, UNSUBACK has no codes. */
  public static void codes(ByteBuf out, int version, int type, int packetId, List<Integer> codes) {
    int start = begin(out, type << 4);
    out.writeShort(packetId);
    if (version == PacketDescriptor.VERSION_5) {
      out.writeByte(0);
    }
    if (version == PacketDescriptor.VERSION_5 || type == PacketDescriptor.SUBACK) {
      codes.forEach(out::writeByte);
    }
    end(out, start);
  }

  /** Writes PINGRESP. */
  public static void pong(ByteBuf out) {
    out.writeByte(PacketDescriptor.PINGRESP << 4).writeByte(0);
  }

  /** Writes DISCONNECT, which a server may send only in version 5. */
  public static void disconnect(ByteBuf out, int reason, String text) {
    int start = begin(out, PacketDescriptor.DISCONNECT << 4);
    out.writeByte(reason);
    if (!text.isEmpty()) {
      reasonString(out, text);
    }
    end(out, start);
  }

  private static void reasonString(ByteBuf out, String text) {
    int properties = begin(out);
    if (!text.isEmpty()) {
      String cut = text.length() > MAX_REASON_BYTES / 3 ? printable(text) : text;
      out.writeByte(PropertyDescriptor.REASON_STRING);
      Utf8.write(out, cut, Utf8.bytes(cut));
    }
    end(out, properties);
  }

  /** How many bytes a reason string takes at most. */
  public static int reasonBytes(String text) {
    return Math.min(MAX_REASON_BYTES, text.length() * 3);
  }

  private static String printable(String text) {
    int end = MAX_REASON_BYTES / 3;
    return text.substring(0, Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end);
  }

  private static int begin(ByteBuf out, int first) {
    out.writeByte(first);
    return begin(out);
  }

  private static int begin(ByteBuf out) {
    out.writeByte(0);
    return out.writerIndex();
  }

  /** Fills in the remaining length, and moves the body if the length needs more than one byte. */
  private static void end(ByteBuf out, int start) {
    int length = out.writerIndex() - start;
    int more = PacketDescriptor.varintBytes(length) - 1;
    if (more > 0) {
      out.writeZero(more);
      for (int i = start + length - 1; i >= start; i--) {
        out.setByte(i + more, out.getByte(i));
      }
    }
    setVarint(out, start - 1, length);
  }

  static void setVarint(ByteBuf out, int at, int value) {
    int left = value;
    int index = at;
    while (left >= 0x80) {
      out.setByte(index++, (left & 0x7F) | 0x80);
      left >>>= 7;
    }
    out.setByte(index, left);
  }

  static void varint(ByteBuf out, int value) {
    int left = value;
    while (left >= 0x80) {
      out.writeByte((left & 0x7F) | 0x80);
      left >>>= 7;
    }
    out.writeByte(left);
  }
}
