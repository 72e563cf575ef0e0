package io.blipmq.gateway.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.DuplexChannel;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.TimeUnit;

/**
 * Closes a connection so that its peer gets what was written last: first the way to the peer, then,
 * when that has closed too or a second later, the rest. What comes meanwhile is thrown away. To
 * close with bytes unread would reset the connection, and a peer that is still sending would never
 * read why. Stands behind TLS and WebSocket, which have last words of their own. On the
 * connection's event loop.
 */
public final class LingeringClose extends ChannelDuplexHandler {
  private static final long LONGEST_MILLIS = 1_000;

  private boolean closing;

  private LingeringClose() {}

  /** Closes a connection for which everything has been written. */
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
        ctx.executor().schedule(() -> end(ctx, promise), LONGEST_MILLIS, TimeUnit.MILLISECONDS);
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
