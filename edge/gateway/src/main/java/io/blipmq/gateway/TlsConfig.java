package io.blipmq.gateway;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The PEM files for TLS.
 *
 * @param certificates one file per certificate, followed by its chain; a client gets the one for
 *     the server name that it asks for, or else the first
 * @param keys the unencrypted private key of each certificate
 * @param clientCa the authority that must have signed clients' certificates; empty if they need
 *     none
 */
public record TlsConfig(List<Path> certificates, List<Path> keys, Optional<Path> clientCa) {
  public TlsConfig {
    certificates = List.copyOf(certificates);
    keys = List.copyOf(keys);
  }
}
