package io.blipmq.gateway;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.connection.Origin;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Follows the TLS handler. A TLS error is the peer's fault, so this closes the connection without
 * logging a stack trace. It also records a client's certificate. Used on the connection's event
 * loop.
 */
final class TlsFailures extends ChannelInboundHandlerAdapter {
  private final GatewayStats stats;

  TlsFailures(GatewayStats stats) {
    this.stats = stats;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Throwable reason = cause instanceof DecoderException ? cause.getCause() : cause;
    if (reason instanceof SSLException) {
      stats.countProtocolError();
      failed(ctx, reason);
      var ignored = ctx.close();
    } else {
      ctx.fireExceptionCaught(cause);
    }
  }

  /** Handles a handshake's outcome. After a failure, Netty closes before firing any exception. */
  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof SslHandshakeCompletionEvent done && done.cause() instanceof SSLException) {
      failed(ctx, done.cause());
    } else if (event instanceof SslHandshakeCompletionEvent done && done.isSuccess()) {
      recordCertificate(ctx);
    }
    ctx.fireUserEventTriggered(event);
  }

  /** Skips a relayed connection, whose follower has already reported the client's certificate. */
  private static void recordCertificate(ChannelHandlerContext ctx) {
    SSLEngine engine = ctx.pipeline().get(SslHandler.class).engine();
    Origin origin = Origin.of(ctx.channel());
    try {
      if (engine.getNeedClientAuth() && origin.node().isEmpty()) {
        origin.certified(engine.getSession().getPeerPrincipal().getName());
      }
    } catch (SSLException e) {
      failed(ctx, e);
      var ignored = ctx.close();
    }
  }

  private static void failed(ChannelHandlerContext ctx, Throwable reason) {
    Throwable root = reason;
    while (root.getCause() != null && root.getCause().getMessage() != null) {
      root = root.getCause();
    }
    // That exception quotes the client's bytes, which may hold a key.
    String detail =
        reason instanceof NotSslRecordException
            ? "the client does not speak TLS"
            : String.valueOf(root.getMessage());
    ClientConnection.of(ctx.channel()).closing(Cause.TLS_FAILED, detail);
  }
}
