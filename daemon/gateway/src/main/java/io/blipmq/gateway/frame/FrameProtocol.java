package io.blipmq.gateway.frame;

import io.blipmq.api.ErrorCode;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.wire.FrameDescriptor;
import io.blipmq.wire.ServerFrame;
import io.blipmq.wire.ServerFrameEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandler;
import java.util.Optional;

/** The native protocol. Stateless. */
public final class FrameProtocol implements Protocol {
  private static final String NOBODY_LEADS = "the cluster has no leader at the moment";

  @Override
  public String name() {
    return "native";
  }

  /**
   * A first frame is small, so its length begins with a zero byte, and a known type follows. Only
   * FlatBuffers also begins with a zero; it is tried earlier, and recognized by the bytes after its
   * length.
   */
  @Override
  public Match match(ByteBuf first) {
    int start = first.readerIndex();
    if (first.getByte(start) != 0
        || Protocol.leastLength(first) > FrameDescriptor.MAX_LENGTH_BEFORE_AUTH) {
      return Match.NO;
    }
    return Match.of(
        first.readableBytes() <= FrameDescriptor.TYPE_OFFSET
            || FrameConnection.isKnown(first.getUnsignedByte(start + FrameDescriptor.TYPE_OFFSET)));
  }

  /**
   * Answers with an error whose text is only the leader's address, if known, so that clients can go
   * there.
   */
  @Override
  public boolean redirect(ByteBuf first, Optional<String> leader, ByteBuf out) {
    if (first.readableBytes() < FrameDescriptor.PAYLOAD_OFFSET) {
      return false;
    }
    ServerFrameEncoder.encode(
        out,
        first.getLong(first.readerIndex() + FrameDescriptor.CORRELATION_OFFSET),
        new ServerFrame.Nack(ErrorCode.NOT_LEADER.number(), leader.orElse(NOBODY_LEADS)));
    return true;
  }

  @Override
  public ChannelHandler handler(GatewayServices services) {
    return new FrameConnection(services);
  }
}
