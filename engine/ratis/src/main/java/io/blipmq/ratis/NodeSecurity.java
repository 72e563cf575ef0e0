package io.blipmq.ratis;

import io.blipmq.api.internal.PemFiles;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.ClusterSecret;
import java.security.cert.X509Certificate;
import java.util.Optional;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.GrpcUtil;
import org.apache.ratis.thirdparty.io.grpc.util.AdvancedTlsX509KeyManager;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslContext;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslProvider;

/**
 * How this node and the others prove who they are: with certificates, the cluster's secret, or not
 * at all. Any thread.
 *
 * @param outgoing the TLS of the connections that this node opens
 * @param incoming the TLS that its port offers
 * @param isRequired whether the port refuses connections without that TLS
 */
record NodeSecurity(
    Optional<NodeCertificates> certificates,
    Optional<GrpcTlsConfig> outgoing,
    Optional<SslContext> incoming,
    boolean isRequired) {
  /** Reads the certificates, if there are any. */
  static NodeSecurity of(ClusterConfig config) {
    Optional<NodeCertificates> certificates = config.tls().map(NodeCertificates::read);
    Optional<GrpcTlsConfig> tls =
        certificates
            .map(files -> mutual(files.keys(), files.trust()))
            .or(() ->
                Optional.of(config.secret())
                    .filter(ClusterSecret::isSet)
                    .map(NodeSecurity::proving));
    boolean used = certificates.isPresent() || config.secret().own().isPresent();
    return new NodeSecurity(
        certificates,
        tls.filter(any -> used),
        tls.map(GrpcUtil::buildSslContextForServer),
        config.authenticatesNodes());
  }

  private static GrpcTlsConfig proving(ClusterSecret secret) {
    PemFiles.Identity own = secret.newIdentity();
    var keys = new AdvancedTlsX509KeyManager();
    keys.updateIdentityCredentials(own.chain().toArray(X509Certificate[]::new), own.key());
    return mutual(keys, secret.trust());
  }

  private static GrpcTlsConfig mutual(KeyManager keys, TrustManager trust) {
    return GrpcTlsConfig.newBuilder()
        .setKeyManager(keys)
        .setTrustManager(trust)
        .setMutualTls(true)
        // Use the JDK's TLS; Ratis would otherwise unpack a native library.
        .setSslProvider(SslProvider.JDK)
        .build();
  }

  /** Returns Ratis' settings for connections to other nodes. */
  Parameters parameters() {
    var parameters = new Parameters();
    outgoing.ifPresent(tls -> GrpcConfigKeys.TLS.setConf(parameters, tls));
    return parameters;
  }
}
