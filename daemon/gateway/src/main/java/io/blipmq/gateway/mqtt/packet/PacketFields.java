package io.blipmq.gateway.mqtt.packet;

import io.netty.buffer.ByteBuf;

/** Reads MQTT's basic data types. Missing bytes cause a {@link MalformedPacketException}. */
final class PacketFields {
  /** The most topic filters, or user properties, in one packet. */
  static final int MAX_ENTRIES = 32_768;

  private PacketFields() {}

  static int u8(ByteBuf in, String what) {
    need(in, 1, what);
    return in.readUnsignedByte();
  }

  static int u16(ByteBuf in, String what) {
    need(in, 2, what);
    return in.readUnsignedShort();
  }

  static long u32(ByteBuf in, String what) {
    need(in, 4, what);
    return in.readUnsignedInt();
  }

  /** Reads a variable byte integer, and refuses an overlong encoding [MQTT-1.5.5-1]. */
  static int varint(ByteBuf in, String what) {
    int value = 0;
    for (int shift = 0; shift < 28; shift += 7) {
      int next = u8(in, what);
      value |= (next & 0x7F) << shift;
      if ((next & 0x80) == 0) {
        if (next == 0 && shift > 0) {
          throw MalformedPacketException.malformed(
              what + " is not encoded in the minimum number of bytes");
        }
        return value;
      }
    }
    throw MalformedPacketException.malformed(
        what + " is encoded in more than the four bytes that MQTT allows for a number");
  }

  /** Reads a two-byte length, and checks that this many bytes follow. */
  static int length(ByteBuf in, String what) {
    int length = u16(in, what);
    need(in, length, what);
    return length;
  }

  static byte[] binary(ByteBuf in, String what) {
    byte[] bytes = new byte[length(in, what)];
    in.readBytes(bytes);
    return bytes;
  }

  private static void need(ByteBuf in, int bytes, String what) {
    if (in.readableBytes() < bytes) {
      throw MalformedPacketException.malformed("the packet ends within its " + what);
    }
  }

  /** Refuses a list that has grown too long. Its entries take far more heap than bytes to send. */
  static void checkEntries(int entries, String what) {
    if (entries > MAX_ENTRIES) {
      throw MalformedPacketException.of(
          ReasonCode.PACKET_TOO_LARGE, "more than " + MAX_ENTRIES + " " + what + " in one packet");
    }
  }
}
