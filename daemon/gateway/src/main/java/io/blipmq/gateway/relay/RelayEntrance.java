package io.blipmq.gateway.relay;

import io.blipmq.gateway.connection.Cause;
import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.Origin;
import io.blipmq.gateway.connection.Protocol;
import io.blipmq.gateway.connection.auth.Principal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The leader's end of a relayed connection. It reads the greeting and the claim, and then replaces
 * itself with the handler of the client's protocol. Connections come only from the node-to-node
 * port, which has already read the first byte. Used on the connection's event loop.
 */
public final class RelayEntrance extends ByteToMessageDecoder {
  private static final String REST_OF_MAGIC = RelayDescriptor.MAGIC.substring(1);

  private final GatewayServices services;
  private final List<Protocol> protocols;
  private final RelayTls tls;
  private final Predicate<Claim> credible;
  private boolean greeted;
  private boolean provesSecret;

  /**
   * Creates the entrance for one connection.
   *
   * @param credible whether the listener settings in a claim apply; if not, the client must log in
   *     as on an ordinary listener
   */
  public RelayEntrance(
      GatewayServices services, List<Protocol> protocols, RelayTls tls, Predicate<Claim> credible) {
    this.credible = credible;
    this.services = services;
    this.protocols = protocols;
    this.tls = tls;
  }

  @Override
  protected void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    try {
      if (!greeted && in.readableBytes() > REST_OF_MAGIC.length()) {
        greet(ctx, in);
      } else if (greeted && Claim.isComplete(in)) {
        admit(ctx, Claim.decode(in));
      }
    } catch (IllegalArgumentException e) {
      in.skipBytes(in.readableBytes());
      services.stats().countProtocolError();
      ClientConnection.of(ctx.channel())
          .close(Cause.PROTOCOL_ERROR, String.valueOf(e.getMessage()));
    }
  }

  private void greet(ChannelHandlerContext ctx, ByteBuf in) {
    String magic = in.readSlice(REST_OF_MAGIC.length()).toString(StandardCharsets.US_ASCII);
    Optional<RelayTls.Mode> mode = RelayDescriptor.mode(in.readByte());
    // Any further bytes that have already arrived would bypass TLS.
    if (!magic.equals(REST_OF_MAGIC) || mode.isEmpty() || in.isReadable()) {
      throw new IllegalArgumentException("the first bytes are not a relay handshake");
    }
    ChannelHandlerContext socket = ctx.pipeline().firstContext();
    tls.accept(ctx.channel(), ctx.name(), mode.get());
    provesSecret = mode.get() == RelayTls.Mode.SECRET;
    greeted = true;
    var ignored = socket.writeAndFlush(Unpooled.wrappedBuffer(new byte[] {RelayDescriptor.READY}));
  }

  private void admit(ChannelHandlerContext ctx, Claim claim) {
    Origin origin = Origin.of(ctx.channel());
    origin.relayed(claim.node(), claim.client(), claim.listener());
    origin.certified(claim.certificate());
    claim.path().ifPresent(origin::verified);
    Protocol protocol =
        protocols.stream()
            .filter(each -> each.name().equals(claim.protocol()))
            .findFirst()
            .orElseThrow(() ->
                new IllegalArgumentException("the leader does not speak " + claim.protocol()));
    Claim.Admission admission = claim.admission();
    GatewayServices own = login(ctx, claim);
    if (admission.keyRequired() && !own.authenticator().required()) {
      throw new IllegalArgumentException(
          "the relaying node requires an API key but the leader does not; give all nodes"
              + " the same [auth]");
    }
    if (!own.admits(protocol)) {
      throw new IllegalArgumentException(
          protocol.name() + " clients cannot send an API key, which this broker requires");
    }
    if (ctx.pipeline().get(SslHandler.class) != null) {
      ctx.pipeline().addBefore(ctx.name(), null, new LoginEnd());
    }
    ctx.pipeline().addAfter(ctx.name(), null, protocol.handler(own)).remove(this);
  }

  private GatewayServices login(ChannelHandlerContext ctx, Claim claim) {
    Claim.Admission admission = claim.admission();
    boolean believed = provesSecret || credible.test(claim);
    if (admission.certifiedName().isEmpty()) {
      return believed
          ? services.on(admission.anonymous(), admission.ignoresUnknownLogins())
          : services;
    }
    String name = admission.certifiedName().get();
    if (!believed) {
      throw new IllegalArgumentException(
          "a certificate's name comes from an address that is not in cluster.nodes; relay from that"
              + " address, or set cluster.secret");
    }
    if (services.authenticator().users().named(Principal.CERTIFICATE_PREFIX + name, "").isEmpty()) {
      throw new IllegalArgumentException(
          "the relaying node has a listener with certificate_login but the leader has none; give"
              + " all nodes the same listeners");
    }
    return services.certified(ctx.channel(), name);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    ClientConnection.of(ctx.channel()).failing(cause);
    var ignored = ctx.close();
  }
}
