package io.blipmq.gateway.relay;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslHandler;

/**
 * Tells the leader that a relayed client's certificate has ended, which only its follower can see.
 * Used on the connection's event loop.
 *
 * <p>Such a client is always relayed over TLS. The follower sends TLS's closing message for this
 * reason alone; after any other end, it just closes the socket. So the report needs no framing of
 * the client's bytes, and arrives before their end.
 */
final class LoginEnd extends ChannelInboundHandlerAdapter {
  /** Reports the end, on the follower's channel to the leader. */
  static void report(Channel link) {
    SslHandler tls = link.pipeline().get(SslHandler.class);
    if (tls != null) {
      var ignored = tls.closeOutbound();
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof SslCloseCompletionEvent closed && closed.isSuccess()) {
      ClientConnection.of(ctx.channel())
          .endLogin(Cause.KEY_REVOKED, "the node that relays it has refused its certificate");
    }
    ctx.fireUserEventTriggered(event);
  }
}
