package io.blipmq.gateway;

import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.relay.RelayTls;
import io.netty.channel.Channel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * TLS for relayed connections. With a certificate authority for nodes, both sides verify each
 * other. Without one, only TLS clients are relayed over TLS, using the leader's client-facing
 * certificate. That prevents eavesdropping but authenticates nobody: such nodes trust their
 * network. Any thread.
 */
record NodeTls(@Nullable Tls tls, boolean isRequired, GatewayStats stats) implements RelayTls {
  /**
   * Reads the files.
   *
   * @param nodes this node's certificate, and the authority for nodes; empty if there is none
   */
  static NodeTls open(GatewayConfig config, Optional<TlsConfig> nodes) throws IOException {
    Optional<TlsConfig> files =
        nodes.or(() ->
            config
                .tls()
                .map(own -> new TlsConfig(own.certificates(), own.keys(), Optional.empty())));
    Tls tls = files.isEmpty() ? null : Tls.openBetweenNodes(files.get(), config.helloDeadline());
    return new NodeTls(tls, nodes.isPresent(), new GatewayStats());
  }

  /** Returns a copy that counts failed handshakes in the given statistics. */
  NodeTls countingIn(GatewayStats other) {
    return new NodeTls(tls, isRequired, other);
  }

  private Tls present() {
    if (tls == null) {
      throw new IllegalArgumentException(
          "a TLS client was relayed to this node, which has no tls.certificates");
    }
    return tls;
  }

  @Override
  public void connect(Channel channel, InetSocketAddress leader) {
    channel.pipeline().addLast(present().clientHandler(channel.alloc(), leader));
  }

  @Override
  public void accept(Channel channel, String handler) {
    channel
        .pipeline()
        .addBefore(handler, null, present().handler(channel.alloc()))
        .addBefore(handler, null, new TlsFailures(stats));
  }

  List<CertificateExpiry> expiries() {
    return tls == null ? List.of() : tls.expiries();
  }

  void reloadIfChanged() {
    if (tls != null) {
      tls.reloadIfChanged();
    }
  }
}
