package io.blipmq.gateway;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Protocol;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Detects a connection's protocol from its first bytes, and replaces itself with that protocol's
 * handler. For TLS it inspects the decrypted bytes, unless ALPN has selected a protocol. It buffers
 * at most {@link Protocol#MAX_FIRST_BYTES} plus the rest of that read, until the hello timeout.
 * Used on the connection's event loop.
 */
final class ProtocolSelector extends ChannelInboundHandlerAdapter {
  private final GatewayServices services;
  private final List<Protocol> protocols;

  /** Null if the listener has no TLS, or if TLS has already been detected. */
  private final @Nullable Tls tls;

  private @Nullable ByteBuf first;

  ProtocolSelector(GatewayServices services, List<Protocol> protocols, @Nullable Tls tls) {
    this.services = services;
    this.protocols = protocols;
    this.tls = tls;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object read) {
    ByteBuf bytes = gather(ctx, (ByteBuf) read);
    if (!bytes.isReadable()) {
      bytes.release();
      return;
    }
    Tls encryption = tls;
    if (encryption != null && CountedTlsHandler.beginsHandshake(bytes)) {
      ChannelHandler next =
          CertificateGate.before(
              own -> new ProtocolSelector(own, protocols, null), encryption, services);
      ctx.pipeline()
          .addBefore(ctx.name(), null, encryption.handler(ctx.channel(), services))
          .addBefore(ctx.name(), null, new TlsFailures(services.stats()))
          .replace(this, null, next);
      ctx.pipeline().fireChannelRead(bytes);
      return;
    }
    if (ProxyHeaderDecoder.begins(bytes)) {
      bytes.release();
      close(
          ctx, Cause.PROTOCOL_ERROR, "a PROXY header needs a listener with proxy_protocol = true");
      return;
    }
    for (Protocol protocol : protocols) {
      switch (protocol.match(bytes)) {
        case YES -> {
          handOver(ctx, protocol, bytes);
          return;
        }
        case MORE -> {
          if (bytes.readableBytes() < Protocol.MAX_FIRST_BYTES) {
            first = bytes;
            return;
          }
        }
        case NO -> {}
      }
    }
    bytes.release();
    close(ctx, Cause.PROTOCOL_ERROR, "the first bytes match none of this listener's protocols");
  }

  private ByteBuf gather(ChannelHandlerContext ctx, ByteBuf read) {
    ByteBuf before = first;
    if (before == null) {
      return read;
    }
    first = null;
    ByteBuf both = ctx.alloc().buffer(before.readableBytes() + read.readableBytes());
    both.writeBytes(before).writeBytes(read);
    before.release();
    read.release();
    return both;
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
    if (event instanceof SslHandshakeCompletionEvent done && done.isSuccess()) {
      String agreed = ctx.pipeline().get(SslHandler.class).applicationProtocol();
      protocols.stream()
          .filter(protocol -> protocol.alpn().equals(agreed))
          .findFirst()
          .ifPresent(protocol -> handOver(ctx, protocol, Unpooled.EMPTY_BUFFER));
    } else {
      ctx.fireUserEventTriggered(event);
    }
  }

  private void handOver(ChannelHandlerContext ctx, Protocol protocol, ByteBuf bytes) {
    if (!services.admits(protocol)) {
      bytes.release();
      close(
          ctx,
          Cause.BAD_LOGIN,
          protocol.name() + " clients cannot send an API key, which this broker requires");
      return;
    }
    KeepAliveProbes.configure(ctx.channel(), protocol);
    ctx.pipeline().replace(this, null, protocol.handler(services));
    // Fires from this context, not from the pipeline's head, because a TLS handler may precede it.
    // Events from a replaced handler go to its replacement.
    if (bytes.isReadable()) {
      ctx.fireChannelRead(bytes);
    }
  }

  private void close(ChannelHandlerContext ctx, Cause cause, String reason) {
    services.stats().countProtocolError();
    ClientConnection.of(ctx.channel()).closing(cause, reason);
    var ignored = ctx.close();
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    if (first != null) {
      first.release();
      first = null;
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ClientConnection.of(ctx.channel()).failing(cause);
    var ignored = ctx.close();
  }
}
