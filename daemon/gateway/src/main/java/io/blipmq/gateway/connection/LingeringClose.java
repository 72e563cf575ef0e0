package io.blipmq.gateway.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Closes a connection so that the peer can read the last output. It shuts down the output, discards
 * further input, and closes when the peer does or after a second. Closing with unread input would
 * reset the connection, and a peer that is still sending would never read the reason. This handler
 * is nearer the socket than TLS and WebSocket, which send closing messages of their own. Used on
 * the connection's event loop.
 */
public final class LingeringClose extends ChannelDuplexHandler {
  static final long MAX_MILLIS = 1_000;

  private boolean closing;

  private LingeringClose() {}

  /** Starts closing a connection whose output is complete. */
  public static void begin(ChannelHandlerContext ctx) {
    ctx.pipeline().addFirst(new LingeringClose());
    var ignored = ctx.close();
  }

  @Override
  public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    if (closing || !ctx.channel().isActive() || ctx.channel().eventLoop().isShuttingDown()) {
      end(ctx, promise);
      return;
    }
    closing = true;
    ctx.channel().config().setAutoRead(true);
    ctx.writeAndFlush(Unpooled.EMPTY_BUFFER)
        .addListener(written -> {
          if (written.isSuccess() && ctx.channel() instanceof DuplexChannel duplex) {
            var ignored = duplex.shutdownOutput();
          }
        });
    var ignored =
        ctx.executor().schedule(() -> end(ctx, promise), MAX_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static void end(ChannelHandlerContext ctx, ChannelPromise promise) {
    var ignored = ctx.close(promise);
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object read) {
    if (closing) {
      ReferenceCountUtil.release(read);
    } else {
      ctx.fireChannelRead(read);
    }
  }
}
