package io.blipmq.spring;

import io.blipmq.api.TokenSource;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

/** The connection details from the application's properties. Thread-safe. */
final class PropertiesConnectionDetails implements BlipConnectionDetails {
  private final BlipProperties properties;
  private final SslProperties ssl;
  private final @Nullable SslBundles bundles;
  private final @Nullable TokenSource tokenBean;

  PropertiesConnectionDetails(
      BlipProperties properties,
      SslProperties ssl,
      ObjectProvider<SslBundles> bundles,
      @Nullable TokenSource tokenBean) {
    this.tokenBean = tokenBean;
    this.properties = properties;
    this.ssl = ssl;
    this.bundles = ssl.bundle() == null ? null : bundles.getIfAvailable();
  }

  @Override
  public String url() {
    return properties.url();
  }

  @Override
  public @Nullable String apiKey() {
    return properties.apiKey();
  }

  @Override
  public @Nullable TokenSource tokenSource() {
    String file = properties.tokenFile();
    return tokenBean != null || file == null || file.isBlank()
        ? tokenBean
        : TokenSource.file(Path.of(file));
  }

  @Override
  public @Nullable SslBundle sslBundle() {
    String name = ssl.bundle();
    if (name != null) {
      if (bundles == null) {
        throw new IllegalStateException(
            "blipmq.ssl.bundle is " + name + ", but the application has no SSL bundles");
      }
      return bundles.getBundle(name);
    }
    if (ssl.trustCertificate() == null && ssl.certificate() == null) {
      return null;
    }
    return SslBundle.of(
        new PemSslStoreBundle(
            PemSslStoreDetails.forCertificates(ssl.certificate())
                .withPrivateKey(ssl.certificatePrivateKey()),
            PemSslStoreDetails.forCertificates(ssl.trustCertificate())));
  }
}
