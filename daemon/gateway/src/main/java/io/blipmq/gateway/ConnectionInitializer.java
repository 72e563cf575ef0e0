package io.blipmq.gateway;

import io.blipmq.gateway.connection.GatewayServices;
import io.blipmq.gateway.connection.HandshakeTimeout;
import io.blipmq.gateway.connection.Origin;
import io.blipmq.gateway.connection.PendingInput;
import io.blipmq.gateway.connection.Protocol;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandler.Sharable;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.WriteBufferWaterMark;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Admits the connections of one listener, up to the gateway's limit. Called by all event loops. */
@Sharable
final class ConnectionInitializer extends ChannelInitializer<Channel> {
  private static final WriteBufferWaterMark WATER_MARK =
      new WriteBufferWaterMark(128 * 1024, 256 * 1024);

  private final GatewayConfig config;
  private final GatewayServices services;
  private final Consumer<ChannelPipeline> handlers;

  /** Creates an initializer that adds these handlers after the common ones. */
  ConnectionInitializer(
      GatewayConfig config, GatewayServices services, Consumer<ChannelPipeline> handlers) {
    this.config = config;
    this.services = services;
    this.handlers = handlers;
  }

  /**
   * Returns a listener's initializer. If it has only one protocol, detection is skipped.
   *
   * @param skipsProxyHeader whether to skip a PROXY header that the listener does not require
   */
  static ConnectionInitializer of(
      GatewayConfig config,
      GatewayServices all,
      Listener listener,
      List<Protocol> protocols,
      @Nullable Tls tls,
      boolean skipsProxyHeader) {
    GatewayServices services = all.on(listener.anonymous(), listener.ignoresUnknownLogins());
    return new ConnectionInitializer(
        config,
        services,
        pipeline -> {
          if (listener.proxyProtocol() || skipsProxyHeader) {
            pipeline.addLast(new ProxyHeaderDecoder(services.stats(), listener.proxyProtocol()));
          }
          if (tls != null && listener.encryption() == Listener.Encryption.TLS) {
            pipeline.addLast(
                tls.handler(pipeline.channel(), services), new TlsFailures(services.stats()));
          }
          Tls told = listener.encryption() == Listener.Encryption.TOLD ? tls : null;
          Function<GatewayServices, ChannelHandler> first =
              own -> firstHandler(pipeline.channel(), own, protocols, told);
          pipeline.addLast(
              tls != null && listener.encryption() == Listener.Encryption.TLS
                  ? CertificateGate.before(first, tls, services)
                  : first.apply(services));
        });
  }

  private static ChannelHandler firstHandler(
      Channel channel, GatewayServices services, List<Protocol> protocols, @Nullable Tls told) {
    if (protocols.size() == 1 && services.admits(protocols.getFirst())) {
      KeepAliveProbes.configure(channel, protocols.getFirst());
      return protocols.getFirst().handler(services);
    }
    return new ProtocolSelector(services, protocols, told);
  }

  @Override
  protected void initChannel(Channel channel) {
    Origin.of(channel).trust(config.trustedProxies());
    if (!services.connections().admit(channel)) {
      var ignored = channel.close();
      return;
    }
    channel.config().setOption(ChannelOption.TCP_NODELAY, true);
    channel.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    channel.config().setWriteBufferWaterMark(WATER_MARK);
    PendingInput.install(channel);
    services.buffers().install(channel);
    handlers.accept(
        channel.pipeline().addLast(new HandshakeTimeout(config.helloDeadline(), services.stats())));
  }
}
