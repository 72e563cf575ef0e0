package io.blipmq.gateway.flatbuffers;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;

/** The FlatBuffers protocol. One instance per gateway; any thread. */
public final class FlatBuffersProtocol implements Protocol {
  private static final int ROOT = 4;
  private static final int ALIGN = 4;

  /** The lowest position of a root table: after the root offset and an empty vtable. */
  private static final int FIRST_ROOT = 8;

  /** The size of the shortest buffer, which has an empty root table. */
  private static final int SHORTEST = 12;

  private volatile int longest = Integer.MAX_VALUE;

  @Override
  public String name() {
    return "flatbuffers";
  }

  @Override
  public void open(GatewayServices services) {
    longest = services.limits().maxMessageBytes();
  }

  /**
   * Matches a length below 16 MiB, followed by the little-endian position of the root table, which
   * is a multiple of four within the buffer. A native frame has its type there, and HELLO is 1.
   */
  @Override
  public Match match(ByteBuf first) {
    int start = first.readerIndex();
    int there = first.readableBytes();
    if (first.getByte(start) != 0) {
      return Match.NO;
    }
    long length = Protocol.leastLength(first);
    if (there < ROOT) {
      return length > longest ? Match.NO : Match.MORE;
    }
    if (length < SHORTEST || (there > ROOT && first.getByte(start + ROOT) % ALIGN != 0)) {
      return Match.NO;
    }
    if (there < ROOT + Integer.BYTES) {
      return length > longest ? Match.NO : Match.MORE;
    }
    // A buffer that is too long still matches, so that its connection reports the error.
    long root = first.getUnsignedIntLE(start + ROOT);
    return Match.of(root % ALIGN == 0 && root >= FIRST_ROOT && root <= length - ALIGN);
  }

  @Override
  public boolean showsKeys() {
    return false;
  }

  @Override
  public ChannelHandler handler(GatewayServices services) {
    return new FlatBuffersConnection(services);
  }
}
