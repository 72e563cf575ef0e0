package io.blipmq.gateway;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.ReferenceCountUtil;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Follows a TLS handler that demands a certificate. A protocol's handler replaces it only once the
 * client's certificate is accepted, so no byte of a refused client reaches one. Used on the
 * connection's event loop.
 */
final class CertificateGate extends ChannelInboundHandlerAdapter {
  private final ClientAuthority authority;
  private final GatewayServices services;
  private final Function<GatewayServices, ChannelHandler> next;

  private CertificateGate(
      ClientAuthority authority,
      GatewayServices services,
      Function<GatewayServices, ChannelHandler> next) {
    this.authority = authority;
    this.services = services;
    this.next = next;
  }

  /** Returns the handler that follows this TLS: the next one, behind a gate if it needs one. */
  static ChannelHandler before(
      Function<GatewayServices, ChannelHandler> next, Tls tls, GatewayServices services) {
    return tls.authority()
        .<ChannelHandler>map(authority -> new CertificateGate(authority, services, next))
        .orElseGet(() -> next.apply(services));
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (!(event instanceof SslHandshakeCompletionEvent done && done.isSuccess())) {
      return;
    }
    SSLSession session = ctx.pipeline().get(SslHandler.class).engine().getSession();
    try {
      List<X509Certificate> sent =
          Stream.of(session.getPeerCertificates()).map(X509Certificate.class::cast).toList();
      GatewayServices own =
          authority
              .admit(ctx.channel(), sent)
              .map(name -> services.certified(ctx.channel(), name))
              .orElse(services);
      ctx.pipeline().replace(this, null, next.apply(own));
      ctx.fireUserEventTriggered(event);
    } catch (CertificateException | SSLPeerUnverifiedException e) {
      session.invalidate();
      services.stats().countProtocolError();
      ClientConnection.of(ctx.channel()).close(Cause.TLS_FAILED, String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object read) {
    ReferenceCountUtil.release(read);
    var ignored = ctx.close();
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ClientConnection.of(ctx.channel()).failing(cause);
    var ignored = ctx.close();
  }
}
