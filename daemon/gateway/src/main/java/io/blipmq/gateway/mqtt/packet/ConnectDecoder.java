package io.blipmq.gateway.mqtt.packet;

import static io.blipmq.gateway.mqtt.packet.MalformedPacketException.malformed;
import static io.blipmq.gateway.mqtt.packet.MalformedPacketException.protocolError;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Decodes a CONNECT packet. */
final class ConnectDecoder {
  private static final int RESERVED = 1;
  private static final int CLEAN_START = 2;
  private static final int WILL = 4;
  private static final int WILL_QOS = 0x18;
  private static final int WILL_RETAIN = 0x20;
  private static final int PASSWORD = 0x40;
  private static final int USER_NAME = 0x80;

  /** A mosquitto bridge sets this bit of the protocol level with MQTT 3.1 and 3.1.1. */
  private static final int BRIDGE = 0x80;

  private final ByteBuf in;
  private final int version;
  private final boolean bridge;

  /** Reads the name and the version of the protocol. */
  ConnectDecoder(ByteBuf in) {
    this.in = in;
    String name = Utf8.read(in, "protocol name");
    if (!name.equals("MQTT") && !name.equals("MQIsdp")) {
      // [MQTT-3.1.2-1]
      throw malformed("protocol name \"" + name + "\"");
    }
    int level = PacketFields.u8(in, "protocol version");
    bridge =
        level == (BRIDGE | PacketDescriptor.VERSION_3_1)
            || level == (BRIDGE | PacketDescriptor.VERSION_3_1_1);
    version = bridge ? level & ~BRIDGE : level;
    boolean known =
        name.equals("MQTT")
            ? version == PacketDescriptor.VERSION_3_1_1 || version == PacketDescriptor.VERSION_5
            : version == PacketDescriptor.VERSION_3_1;
    if (!known) {
      // [MQTT-3.1.2-2]
      throw MalformedPacketException.of(
          ReasonCode.UNSUPPORTED_PROTOCOL_VERSION,
          "protocol version "
              + level
              + " of "
              + name
              + "; use 5 or 4 (3.1.1) of MQTT, or 3 (3.1) of MQIsdp");
    }
  }

  int version() {
    return version;
  }

  ClientPacket decode() {
    int flags = meaningful(PacketFields.u8(in, "connect flags"));
    check(flags);
    int keepAlive = PacketFields.u16(in, "keep alive");
    boolean five = version == PacketDescriptor.VERSION_5;
    Properties properties =
        five ? PropertiesDecoder.decode(in, PacketDescriptor.CONNECT) : Properties.NONE;
    String clientId = Utf8.read(in, "client identifier");
    ClientPacket.Will will = (flags & WILL) != 0 ? will(flags, five) : null;
    String userName = follows(flags, USER_NAME) ? Utf8.read(in, "user name") : null;
    String password =
        follows(flags, PASSWORD)
            ? new String(PacketFields.binary(in, "password"), StandardCharsets.UTF_8)
            : null;
    return new ClientPacket.Connect(
        version,
        bridge,
        (flags & CLEAN_START) != 0,
        keepAlive,
        clientId,
        will,
        new ClientPacket.Credentials(userName, password),
        properties);
  }

  /** Clears the unused flags that MQTT 3.1 ignores. */
  private int meaningful(int flags) {
    if (version != PacketDescriptor.VERSION_3_1) {
      return flags;
    }
    return flags & ~((flags & WILL) == 0 ? RESERVED | WILL_QOS | WILL_RETAIN : RESERVED);
  }

  /**
   * Returns whether a field is present. In MQTT 3.1 the packet may end before it, despite its flag.
   */
  private boolean follows(int flags, int field) {
    return (flags & field) != 0 && (version != PacketDescriptor.VERSION_3_1 || in.isReadable());
  }

  /**
   * Validates the flags: [MQTT-3.1.2-3], [MQTT-3.1.2-11] to [MQTT-3.1.2-15], and [MQTT-3.1.2-22] of
   * 3.1.1.
   */
  private void check(int flags) {
    int willQos = (flags & WILL_QOS) >> 3;
    if ((flags & RESERVED) != 0) {
      throw malformed("the reserved connect flag is set");
    }
    if (willQos == 3) {
      throw malformed("will QoS 3");
    }
    if ((flags & WILL) == 0 && (flags & (WILL_QOS | WILL_RETAIN)) != 0) {
      throw malformed("will QoS or retain without a will");
    }
    if (version != PacketDescriptor.VERSION_5
        && (flags & PASSWORD) != 0
        && (flags & USER_NAME) == 0) {
      throw malformed("a password without a user name");
    }
  }

  private ClientPacket.@Nullable Will will(int flags, boolean five) {
    Properties properties =
        five ? PropertiesDecoder.decode(in, PacketDescriptor.WILL) : Properties.NONE;
    String topic = TopicSyntax.name(in, "will topic");
    if (topic.isEmpty()) {
      throw protocolError("an empty will topic");
    }
    byte[] payload = PacketFields.binary(in, "will payload");
    int publishFlags = (flags & WILL_QOS) >> 2 | ((flags & WILL_RETAIN) != 0 ? 1 : 0);
    return new ClientPacket.Will(
        new ClientPacket.Publish(publishFlags, topic, 0, properties, payload));
  }
}
