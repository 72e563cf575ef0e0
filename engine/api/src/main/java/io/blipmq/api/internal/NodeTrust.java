package io.blipmq.api.internal;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Decides on the certificates of a cluster's nodes: the JDK's checks, and the {@link
 * NameConstraints} of the trusted authorities. Any thread.
 */
public final class NodeTrust extends X509ExtendedTrustManager {
  private volatile Loaded loaded;

  private record Loaded(X509ExtendedTrustManager usual, List<X509Certificate> authorities) {}

  public NodeTrust(List<X509Certificate> authorities) throws IOException, GeneralSecurityException {
    loaded = load(authorities);
  }

  /** Replaces the authorities, for later handshakes. */
  public void renew(List<X509Certificate> authorities)
      throws IOException, GeneralSecurityException {
    loaded = load(authorities);
  }

  private static Loaded load(List<X509Certificate> authorities)
      throws IOException, GeneralSecurityException {
    KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
    store.load(null, null);
    for (int i = 0; i < authorities.size(); i++) {
      store.setCertificateEntry(Integer.toString(i), authorities.get(i));
    }
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return new Loaded((X509ExtendedTrustManager) factory.getTrustManagers()[0], authorities);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    Loaded now = loaded;
    now.usual().checkClientTrusted(chain, type);
    NameConstraints.check(List.of(chain), now.authorities());
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    Loaded now = loaded;
    now.usual().checkClientTrusted(chain, type, socket);
    NameConstraints.check(List.of(chain), now.authorities());
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    Loaded now = loaded;
    now.usual().checkClientTrusted(chain, type, engine);
    NameConstraints.check(List.of(chain), now.authorities());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    Loaded now = loaded;
    now.usual().checkServerTrusted(chain, type);
    NameConstraints.check(List.of(chain), now.authorities());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    Loaded now = loaded;
    now.usual().checkServerTrusted(chain, type, socket);
    NameConstraints.check(List.of(chain), now.authorities());
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    Loaded now = loaded;
    now.usual().checkServerTrusted(chain, type, engine);
    NameConstraints.check(List.of(chain), now.authorities());
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return loaded.usual().getAcceptedIssuers();
  }
}
