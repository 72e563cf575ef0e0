package io.blipmq.spring;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The properties {@code blipmq.ssl.*}. An unknown one is an error, because a typo would otherwise
 * leave the connection unencrypted.
 *
 * @param bundle the name of an SSL bundle
 * @param trustCertificate the location of the authorities to trust, in PEM
 * @param certificate the location of the client's certificate, in PEM
 * @param certificatePrivateKey the location of its key, in PEM
 */
@ConfigurationProperties(prefix = "blipmq.ssl", ignoreUnknownFields = false)
record SslProperties(
    @Nullable String bundle,
    @Nullable String trustCertificate,
    @Nullable String certificate,
    @Nullable String certificatePrivateKey) {
  SslProperties {
    bundle = unlessBlank(bundle);
    trustCertificate = unlessBlank(trustCertificate);
    certificate = unlessBlank(certificate);
    certificatePrivateKey = unlessBlank(certificatePrivateKey);
    if ((certificate == null) != (certificatePrivateKey == null)) {
      throw new IllegalArgumentException(
          "set both blipmq.ssl.certificate and blipmq.ssl.certificate-private-key, or neither");
    }
    if (bundle != null && (trustCertificate != null || certificate != null)) {
      throw new IllegalArgumentException(
          "set either blipmq.ssl.bundle or the certificates under blipmq.ssl, not both");
    }
  }

  private static @Nullable String unlessBlank(@Nullable String text) {
    return text == null || text.isBlank() ? null : text;
  }

  /** Leaves out the key, which may be given in place of its location. */
  @Override
  public String toString() {
    return "SslProperties";
  }
}
