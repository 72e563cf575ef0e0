package io.blipmq.gateway;

import io.blipmq.gateway.connection.GatewayStats;
import io.blipmq.gateway.relay.RelayTls;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * TLS for relayed connections. With a certificate authority for nodes or a secret, both sides
 * verify each other. Otherwise only TLS clients are relayed over TLS, using the leader's
 * client-facing certificate. That prevents eavesdropping but authenticates nobody: such nodes trust
 * their network. Any thread.
 */
record NodeTls(
    @Nullable Tls tls, boolean isRequired, @Nullable NodeSecret secret, GatewayStats stats)
    implements RelayTls {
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
    return new NodeTls(tls, nodes.isPresent(), null, new GatewayStats());
  }

  NodeTls with(NodeSecret shared) {
    return new NodeTls(tls, isRequired, shared, stats);
  }

  /** Returns a copy that counts failed handshakes in the given statistics. */
  NodeTls countingIn(GatewayStats other) {
    return new NodeTls(tls, isRequired, secret, other);
  }

  private Tls present() {
    if (tls == null) {
      throw new IllegalArgumentException(
          "a TLS client was relayed to this node, which has no tls.certificates");
    }
    return tls;
  }

  @Override
  public Mode mode(boolean clientUsesTls) {
    if (secret != null && secret.isUsed) {
      return Mode.SECRET;
    }
    return isRequired || clientUsesTls ? Mode.TLS : Mode.CLEAR;
  }

  @Override
  public void connect(Channel channel, InetSocketAddress leader) {
    channel
        .pipeline()
        .addLast(
            secret != null && secret.isUsed
                ? secret.follower.newHandler(
                    channel.alloc(), leader.getHostString(), leader.getPort())
                : present().clientHandler(channel.alloc(), leader));
  }

  @Override
  public void accept(Channel channel, String handler, Mode mode) {
    if (mode == Mode.SECRET ? secret == null : secret != null && secret.isRequired) {
      throw new IllegalArgumentException(
          "only one of the leader and the relaying node has a cluster.secret; give it to all"
              + " nodes");
    }
    if (mode == Mode.CLEAR && isRequired) {
      throw new IllegalArgumentException("a node must relay over TLS, since cluster.tls_ca is set");
    }
    if (mode != Mode.CLEAR) {
      SslHandler own =
          mode == Mode.SECRET
              ? Objects.requireNonNull(secret).leader.newHandler(channel.alloc())
              : present().handler(channel.alloc());
      channel
          .pipeline()
          .addBefore(handler, null, own)
          .addBefore(handler, null, new TlsFailures(stats));
    }
  }

  List<CertificateExpiry> expiries() {
    return tls == null ? List.of() : tls.expiries();
  }

  List<String> problems() {
    return tls == null ? List.of() : tls.problems().toList();
  }

  void reloadIfChanged() {
    if (tls != null) {
      tls.reloadIfChanged();
    }
  }
}
