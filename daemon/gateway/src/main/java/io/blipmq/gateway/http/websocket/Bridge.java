package io.blipmq.gateway.http.websocket;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.PendingInput;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.websocketx.CloseWebSocketFrame;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.PingWebSocketFrame;
import io.netty.handler.codec.http.websocketx.PongWebSocketFrame;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;
import io.netty.handler.codec.http.websocketx.WebSocketFrame;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Converts between a WebSocket's frames and the bytes of its sub-protocol, and handles pings and
 * the closing handshake. Used on the connection's event loop.
 */
abstract class Bridge extends ChannelDuplexHandler {
  /** How long a peer may take to answer a close. */
  private static final long CLOSING_MILLIS = 2_000;

  private final GatewayStats stats;
  private boolean closing;
  private boolean pongUnsent;

  /** The content of the latest ping that came while a pong was unsent. */
  private byte @Nullable [] nextPong;

  Bridge(GatewayStats stats) {
    this.stats = stats;
  }

  /** Handles a data frame from the peer. The caller releases its content. */
  abstract void data(ChannelHandlerContext ctx, WebSocketFrame frame);

  /**
   * Writes the sub-protocol's bytes, at least one, as frames. Takes ownership of the bytes and the
   * promise.
   */
  abstract void frames(ChannelHandlerContext ctx, ByteBuf bytes, ChannelPromise promise);

  @Override
  public final void channelRead(ChannelHandlerContext ctx, Object read) {
    try {
      if (closing && !(read instanceof CloseWebSocketFrame)) {
        return;
      }
      switch (read) {
        case CloseWebSocketFrame close -> {
          // Let the sub-protocol first handle everything that came before the close frame.
          byte[] content = ByteBufUtil.getBytes(close.content());
          PendingInput.of(ctx.channel()).whenHandled(() -> answerClose(ctx, content));
        }
        case PingWebSocketFrame ping -> pong(ctx, ByteBufUtil.getBytes(ping.content()));
        case PongWebSocketFrame pong -> {}
        case WebSocketFrame data -> data(ctx, data);
        default -> {}
      }
    } finally {
      ReferenceCountUtil.release(read);
    }
  }

  /** Handles an invalid frame. The decoder has already told the peer, and closes the connection. */
  @Override
  public final void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    if (cause instanceof CorruptedWebSocketFrameException) {
      closing = true;
      stats.countProtocolError();
      ClientConnection.of(ctx.channel())
          .closing(Cause.PROTOCOL_ERROR, String.valueOf(cause.getMessage()));
    } else {
      ctx.fireExceptionCaught(cause);
    }
  }

  /**
   * Answers a ping. For a peer that does not read, only one pong and the latest ping are kept [RFC
   * 6455 5.5.3].
   */
  private void pong(ChannelHandlerContext ctx, byte[] content) {
    if (pongUnsent) {
      nextPong = content;
      return;
    }
    pongUnsent = true;
    ctx.writeAndFlush(new PongWebSocketFrame(Unpooled.wrappedBuffer(content)))
        .addListener(sent -> {
          byte[] next = nextPong;
          nextPong = null;
          pongUnsent = false;
          if (next != null && sent.isSuccess() && !closing) {
            pong(ctx, next);
          }
        });
  }

  private void answerClose(ChannelHandlerContext ctx, byte[] content) {
    if (closing) {
      var ignored = ctx.close();
      return;
    }
    closing = true;
    endSoon(ctx);
    ctx.writeAndFlush(new CloseWebSocketFrame(true, 0, Unpooled.wrappedBuffer(content)))
        .addListener(ChannelFutureListener.CLOSE);
  }

  /** Ends the connection with a code that says why. */
  final void refuse(ChannelHandlerContext ctx, WebSocketCloseStatus status) {
    ClientConnection.of(ctx.channel())
        .closing(Cause.PROTOCOL_ERROR, "WebSocket: " + status.reasonText());
    sayGoodbye(ctx, status, ctx.newPromise());
  }

  @Override
  public final void write(ChannelHandlerContext ctx, Object written, ChannelPromise promise) {
    if (closing) {
      ReferenceCountUtil.release(written);
      promise.tryFailure(new ClosedChannelException());
    } else if (written instanceof ByteBuf bytes && bytes.isReadable()) {
      frames(ctx, bytes, promise);
    } else {
      var ignored = ctx.write(written, promise);
    }
  }

  /** Starts the closing handshake when the sub-protocol closes the connection. */
  @Override
  public final void close(ChannelHandlerContext ctx, ChannelPromise promise) {
    if (closing || !ctx.channel().isActive()) {
      var ignored = ctx.close(promise);
    } else {
      sayGoodbye(ctx, normalClosure(ctx), promise);
    }
  }

  /**
   * Names the end of a credential as the reason, so that a page knows to get a new one. The code is
   * 1000 and not 1008, because programs may depend on it.
   */
  private static WebSocketCloseStatus normalClosure(ChannelHandlerContext ctx) {
    WebSocketCloseStatus normal = WebSocketCloseStatus.NORMAL_CLOSURE;
    return ClientConnection.of(ctx.channel())
        .closingCause()
        .filter(cause ->
            cause == Cause.TOKEN_EXPIRED || cause == Cause.KEY_REVOKED || cause == Cause.BANNED)
        .map(cause -> new WebSocketCloseStatus(normal.code(), cause.code()))
        .orElse(normal);
  }

  /** Sends a close frame, and closes when the peer answers or the time is up. */
  private void sayGoodbye(
      ChannelHandlerContext ctx, WebSocketCloseStatus status, ChannelPromise promise) {
    closing = true;
    ctx.channel().config().setAutoRead(true);
    ctx.channel().closeFuture().addListener(closed -> promise.trySuccess());
    endSoon(ctx);
    ctx.writeAndFlush(new CloseWebSocketFrame(status))
        .addListener(written -> {
          if (!written.isSuccess() || ctx.channel().eventLoop().isShuttingDown()) {
            end(ctx);
          }
        });
  }

  /** Starts the close timeout now: the close frame may wait behind data that is never read. */
  private static void endSoon(ChannelHandlerContext ctx) {
    if (!ctx.channel().eventLoop().isShuttingDown()) {
      var ignored = ctx.executor().schedule(() -> end(ctx), CLOSING_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private static void end(ChannelHandlerContext ctx) {
    var ignored = ctx.close();
  }
}
