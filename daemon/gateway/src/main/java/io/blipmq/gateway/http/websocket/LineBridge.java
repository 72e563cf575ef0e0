package io.blipmq.gateway.http.websocket;

import io.blipmq.gateway.connection.GatewayStats;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.websocketx.BinaryWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;

/**
 * Maps each text message to one line of the sub-protocol, even if its JSON contains line feeds, and
 * each outgoing line to a text frame. A binary frame closes the connection. Used on the
 * connection's event loop.
 */
final class LineBridge extends Bridge {
  private static final byte LF = '\n';
  private static final byte CR = '\r';

  /** The start of an outgoing line whose end has not been written yet. */
  private ByteBuf begun = Unpooled.EMPTY_BUFFER;

  LineBridge(GatewayStats stats) {
    super(stats);
  }

  @Override
  void data(ChannelHandlerContext ctx, WebSocketFrame frame) {
    if (frame instanceof BinaryWebSocketFrame) {
      refuse(ctx, WebSocketCloseStatus.INVALID_MESSAGE_TYPE);
      return;
    }
    ByteBuf text = frame.content();
    ByteBuf line = ctx.alloc().ioBuffer(text.readableBytes() + 1);
    line.writeBytes(text);
    if (frame.isFinalFragment()) {
      while (line.isReadable() && isLineEnd(line.getByte(line.writerIndex() - 1))) {
        line.writerIndex(line.writerIndex() - 1);
      }
    }
    for (int i = line.readerIndex(); i < line.writerIndex(); i++) {
      if (isLineEnd(line.getByte(i))) {
        line.setByte(i, ' ');
      }
    }
    if (frame.isFinalFragment()) {
      line.writeByte(LF);
    }
    ctx.fireChannelRead(line);
  }

  private static boolean isLineEnd(byte b) {
    return b == LF || b == CR;
  }

  /** Writes each complete line as a frame. */
  @Override
  void frames(ChannelHandlerContext ctx, ByteBuf bytes, ChannelPromise promise) {
    ByteBuf rest = begun.isReadable() ? joined(ctx, bytes) : bytes;
    begun = Unpooled.EMPTY_BUFFER;
    FrameWriter out = FrameWriter.text(ctx, rest);
    int end = rest.indexOf(rest.readerIndex(), rest.writerIndex(), LF);
    while (end >= 0) {
      int length = end - rest.readerIndex();
      out.frame(length > 0 && rest.getByte(end - 1) == CR ? length - 1 : length);
      rest.readerIndex(end + 1);
      end = rest.indexOf(rest.readerIndex(), rest.writerIndex(), LF);
    }
    if (rest.isReadable()) {
      begun = rest;
    } else {
      rest.release();
    }
    out.finish(promise);
  }

  private ByteBuf joined(ChannelHandlerContext ctx, ByteBuf bytes) {
    ByteBuf both = ctx.alloc().ioBuffer(begun.readableBytes() + bytes.readableBytes());
    both.writeBytes(begun).writeBytes(bytes);
    begun.release();
    bytes.release();
    return both;
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (begun.isReadable()) {
      begun.release();
      begun = Unpooled.EMPTY_BUFFER;
    }
  }
}
