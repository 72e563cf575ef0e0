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
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;

/**
 * Follows the TLS handler. A TLS error is the peer's fault, so this closes the connection without
 * logging a stack trace. It also records a client's certificate. Used on the connection's event
 * loop.
 */
final class TlsFailures extends ChannelInboundHandlerAdapter {
  private static final Pattern ILLEGAL_NAME =
      Pattern.compile(
          "(?:\\(\\w+\\) )?Illegal server name, type=host_name\\(0\\), name=(.*), value=",
          Pattern.DOTALL);

  private final GatewayStats stats;
  private boolean handshaking = true;

  /** Whether the handshake has sent a single certificate that is not self-signed. */
  private boolean sentNoChain;

  TlsFailures(GatewayStats stats) {
    this.stats = stats;
  }

  /** Notes what the handshake has sent, because a failed engine forgets it. */
  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    SslHandler tls = handshaking ? ctx.pipeline().get(SslHandler.class) : null;
    SSLSession session = tls == null ? null : tls.engine().getHandshakeSession();
    Certificate[] sent = session == null ? null : session.getLocalCertificates();
    if (sent != null && sent.length == 1 && sent[0] instanceof X509Certificate only) {
      sentNoChain = !only.getIssuerX500Principal().equals(only.getSubjectX500Principal());
    }
    ctx.fireChannelReadComplete();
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
      handshaking = false;
      recordCertificate(ctx);
    }
    ctx.fireUserEventTriggered(event);
  }

  /** Skips a relayed connection, whose follower has already reported the client's certificate. */
  private void recordCertificate(ChannelHandlerContext ctx) {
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

  private void failed(ChannelHandlerContext ctx, Throwable reason) {
    ClientConnection.of(ctx.channel()).closing(Cause.TLS_FAILED, detail(reason));
  }

  /** Adds the remedy to a failure that has one. The JDK tells failures apart only by their text. */
  private String detail(Throwable reason) {
    if (reason instanceof NotSslRecordException) {
      // That exception quotes the client's bytes, which may hold a key.
      return "the client does not speak TLS";
    }
    Matcher name = ILLEGAL_NAME.matcher(String.valueOf(reason.getMessage()));
    if (name.lookingAt()) {
      return "Java refuses a server name that is not a valid host name, such as one with an"
          + " underscore; use another name, or give up selecting certificates by name with"
          + " BLIPMQ_JAVA_OPTS=-Djdk.tls.server.disableExtensions=server_name; the client sent: "
          + name.group(1);
    }
    Throwable root = reason;
    while (root.getCause() != null && root.getCause().getMessage() != null) {
      root = root.getCause();
    }
    String text = String.valueOf(root.getMessage());
    if (text.endsWith("no cipher suites in common")) {
      return text
          + "; list one of the client's suites in tls.ciphers, beside those of your other clients."
          + " It must fit the certificate's key, RSA or ECDSA";
    }
    if (text.endsWith(": unknown_ca") && sentNoChain) {
      return text
          + "; the broker sent its certificate without a chain. If an intermediate authority"
          + " issued it, put a file with both in tls.certificates, such as fullchain.pem";
    }
    return text;
  }
}
