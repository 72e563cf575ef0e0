package io.blipmq.gateway.mqtt.packet;

import static io.blipmq.gateway.mqtt.packet.MalformedPacketException.malformed;
import static io.blipmq.gateway.mqtt.packet.MalformedPacketException.protocolError;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;

/**
 * Reads a client's packets, of which CONNECT must be the first. Refuses a packet with an invalid
 * first byte immediately, without waiting for the rest. Used by one thread.
 */
public final class PacketReader implements AutoCloseable {
  private final PacketDecoder decoder = new PacketDecoder();
  private final PacketSplitter splitter;

  /** Receives the packets. */
  public interface Handler {
    /** Handles a packet; returns false to pause. */
    boolean packet(ClientPacket packet);
  }

  /** Creates a reader that accepts packets of up to {@code maxBytes}. */
  public PacketReader(ByteBufAllocator allocator, int maxBytes) {
    splitter = new PacketSplitter(allocator, maxBytes);
  }

  /** Changes the size limit, starting with the next packet. */
  public void maxBytes(int bytes) {
    splitter.maxBytes(bytes);
  }

  /** Returns how many bytes of an incomplete packet are buffered. */
  public int heldBytes() {
    return splitter.heldBytes();
  }

  /** Returns the protocol level; 0 before CONNECT. */
  public int version() {
    return decoder.version();
  }

  /**
   * Passes each complete packet to the handler. If the handler pauses, the remaining bytes stay in
   * the buffer.
   *
   * @throws MalformedPacketException from decoding or from the handler; nothing more can be read
   *     then
   */
  public void feed(ByteBuf bytes, Handler handler) {
    splitter.feed(bytes, (first, body) -> handler.packet(read(first, body)));
    int begun = splitter.begun();
    if (begun >= 0) {
      checkOrder(begun);
      decoder.check(begun);
    }
  }

  private ClientPacket read(int first, ByteBuf body) {
    checkOrder(first);
    checkLength();
    ClientPacket packet = decoder.decode(first, body);
    if (packet instanceof ClientPacket.Connect) {
      checkLength();
    }
    return packet;
  }

  /** Checks that CONNECT comes first [MQTT-3.1.0-1]. */
  private void checkOrder(int first) {
    if (version() == 0 && first >> 4 != PacketDescriptor.CONNECT) {
      throw protocolError("the first packet is not CONNECT");
    }
  }

  /** Refuses an overlong remaining length [MQTT-1.5.5-1]. */
  private void checkLength() {
    if (splitter.overlong() && version() == PacketDescriptor.VERSION_5) {
      throw malformed("the remaining length is not encoded in the minimum number of bytes");
    }
  }

  /** Releases the bytes of an incomplete packet. */
  @Override
  public void close() {
    splitter.close();
  }
}
