package io.blipmq.gateway.http.websocket;

import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.OutboundBuffer;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.websocketx.TextWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;

/**
 * Carries MQTT. Incoming packets need not align with binary frames [MQTT-6.0.0-2], and a text frame
 * closes the connection [MQTT-6.0.0-1]. Each outgoing packet gets its own frame, because Paho for C
 * ignores the rest of a frame until more arrives. Used on the connection's event loop.
 */
final class PacketBridge extends Bridge implements OutboundBuffer.WholePackets {
  PacketBridge(GatewayStats stats) {
    super(stats);
  }

  @Override
  void data(ChannelHandlerContext ctx, WebSocketFrame frame) {
    if (frame instanceof TextWebSocketFrame) {
      refuse(ctx, WebSocketCloseStatus.INVALID_MESSAGE_TYPE);
    } else if (frame.content().isReadable()) {
      ctx.fireChannelRead(frame.content().retain());
    }
  }

  /** Writes each packet as a frame. The bytes must be complete packets. */
  @Override
  void frames(ChannelHandlerContext ctx, ByteBuf bytes, ChannelPromise promise) {
    FrameWriter out = FrameWriter.binary(ctx, bytes);
    while (bytes.isReadable()) {
      out.frame(firstLength(bytes));
    }
    bytes.release();
    out.finish(promise);
  }

  /** Returns the total size of the first packet, including its fixed header. */
  private static int firstLength(ByteBuf bytes) {
    int start = bytes.readerIndex();
    int at = start + 1;
    int remaining = 0;
    byte group;
    do {
      group = bytes.getByte(at);
      remaining |= (group & 0x7F) << (7 * (at - start - 1));
      at++;
    } while (group < 0);
    return at - start + remaining;
  }
}
