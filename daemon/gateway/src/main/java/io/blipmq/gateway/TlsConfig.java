package io.blipmq.gateway;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The PEM files and cipher suites for TLS.
 *
 * @param certificates one file per certificate, followed by its chain; a client gets the one for
 *     the server name that it asks for, or else the first
 * @param keys the unencrypted private key of each certificate
 * @param clientCa the authority that must have signed clients' certificates; empty if they need
 *     none
 * @param ciphers the result of {@link CipherSuites#resolve}; a TLS version without a suite here
 *     keeps its defaults
 */
public record TlsConfig(
    List<Path> certificates, List<Path> keys, Optional<Path> clientCa, List<String> ciphers) {
  public TlsConfig {
    certificates = List.copyOf(certificates);
    keys = List.copyOf(keys);
    ciphers = List.copyOf(ciphers);
  }

  /** Creates a configuration with the default suites. */
  public TlsConfig(List<Path> certificates, List<Path> keys, Optional<Path> clientCa) {
    this(certificates, keys, clientCa, List.of());
  }
}
