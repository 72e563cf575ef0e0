package io.blipmq.api;

import java.nio.file.Path;
import java.util.Optional;

/**
 * TLS options for a connection. The client uses TLS 1.3 or 1.2 and requires the broker's
 * certificate to match the host name. All files are in PEM format and are read when the client is
 * opened, and again for a new connection if they have changed. Instances are immutable.
 *
 * @param trust the certificates to trust; if empty, the JVM's default trust store is used
 * @param certificate the client's certificate chain, if the broker requires one
 * @param key the unencrypted private key of the client's certificate
 */
public record TlsOptions(Optional<Path> trust, Optional<Path> certificate, Optional<Path> key) {
  public TlsOptions {
    if (certificate.isPresent() != key.isPresent()) {
      throw new BlipException.InvalidRequest(
          "a client certificate and its key must be set together; give both or neither");
    }
  }

  /** Returns options that use the JVM's default trust store and no client certificate. */
  public static TlsOptions defaults() {
    return new TlsOptions(Optional.empty(), Optional.empty(), Optional.empty());
  }

  /** Trusts only the certificates in the given file and those signed by them. */
  public TlsOptions withTrust(Path file) {
    return new TlsOptions(Optional.of(file), certificate, key);
  }

  /** Sets the client certificate and its private key. */
  public TlsOptions withCertificate(Path file, Path keyFile) {
    return new TlsOptions(trust, Optional.of(file), Optional.of(keyFile));
  }
}
