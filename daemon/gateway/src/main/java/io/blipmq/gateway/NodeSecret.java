package io.blipmq.gateway;

import io.blipmq.api.internal.PemFiles;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import javax.net.ssl.TrustManager;

/** The TLS with which relaying nodes prove the cluster's secret to each other. Any thread. */
public final class NodeSecret {
  private static final String VERSION = "TLSv1.3";

  final SslContext follower;
  final SslContext leader;
  final boolean isUsed;
  final boolean isRequired;

  private NodeSecret(SslContext follower, SslContext leader, boolean isUsed, boolean isRequired) {
    this.follower = follower;
    this.leader = leader;
    this.isUsed = isUsed;
    this.isRequired = isRequired;
  }

  /**
   * Creates the TLS for both ends of a relay.
   *
   * @param own this node's proof
   * @param peers checks the proof of another node
   * @param isUsed whether this node relays its own clients with the secret
   * @param isRequired whether it refuses other relays
   */
  public static NodeSecret of(
      PemFiles.Identity own, TrustManager peers, boolean isUsed, boolean isRequired)
      throws IOException {
    SslContextBuilder follower = SslContextBuilder.forClient().keyManager(own.key(), own.chain());
    SslContextBuilder leader =
        SslContextBuilder.forServer(own.key(), own.chain()).clientAuth(ClientAuth.REQUIRE);
    return new NodeSecret(build(follower, peers), build(leader, peers), isUsed, isRequired);
  }

  private static SslContext build(SslContextBuilder builder, TrustManager peers)
      throws IOException {
    return builder.sslProvider(SslProvider.JDK).protocols(VERSION).trustManager(peers).build();
  }
}
