package io.blipmq.ratis;

import io.blipmq.api.BlipException;
import io.blipmq.api.internal.NameConstraints;
import io.blipmq.api.internal.NodeTrust;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.ClusterConfig;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.TrustManager;
import org.apache.ratis.thirdparty.io.grpc.util.AdvancedTlsX509KeyManager;

/**
 * This node's certificate and the nodes' authority. Ratis builds its TLS contexts once, so renewed
 * files go into the key manager and the trust manager. Only one thread may call {@link #renew}.
 */
final class NodeCertificates {
  private static final Logger LOG = Logger.of(NodeCertificates.class);

  private final ClusterConfig.Tls files;
  private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
  private final NodeTrust trust;
  private List<List<X509Certificate>> loaded = List.of();
  private int failures;

  private NodeCertificates(ClusterConfig.Tls files) throws IOException, GeneralSecurityException {
    this.files = files;
    trust = new NodeTrust(PemFiles.certificates(files.authority()));
  }

  /**
   * Reads the files.
   *
   * @throws BlipException.InvalidRequest if they are unusable
   */
  static NodeCertificates read(ClusterConfig.Tls files) {
    try {
      var certificates = new NodeCertificates(files);
      certificates.loadIfChanged();
      return certificates;
    } catch (IOException | GeneralSecurityException e) {
      throw new BlipException.InvalidRequest("TLS between nodes: " + e.getMessage());
    }
  }

  KeyManager keys() {
    return keys;
  }

  TrustManager trust() {
    return trust;
  }

  /** Loads renewed files for new connections; keeps the old ones if the new ones are unusable. */
  void renew() {
    try {
      if (loadIfChanged()) {
        LOG.info("event=cluster_certificate_renewed file={}", files.certificate());
      }
      failures = 0;
    } catch (IOException | GeneralSecurityException e) {
      // The first failure may be a renewal that has replaced only one of two files.
      if (++failures == 2) {
        LOG.warn("event=cluster_certificate_not_renewed reason=\"{}\"", e.getMessage());
      }
    }
  }

  private boolean loadIfChanged() throws IOException, GeneralSecurityException {
    List<X509Certificate> authorities = PemFiles.certificates(files.authority());
    List<List<X509Certificate>> now =
        List.of(PemFiles.certificates(files.certificate()), authorities);
    if (now.equals(loaded)) {
      return false;
    }
    PemFiles.Identity own = PemFiles.identity(files.certificate(), files.key());
    NameConstraints.check(own.chain(), authorities);
    trust.renew(authorities);
    keys.updateIdentityCredentials(own.chain().toArray(X509Certificate[]::new), own.key());
    loaded = now;
    return true;
  }
}
