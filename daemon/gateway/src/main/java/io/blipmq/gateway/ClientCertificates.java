package io.blipmq.gateway;

import java.nio.file.Path;
import java.util.Optional;

/**
 * The certificates that one listener demands of its clients.
 *
 * @param authority the authorities that must have issued them
 * @param revocations the revocation lists of those authorities; empty if nothing is revoked
 * @param login which name of a certificate logs its client in; empty if clients log in as usual
 */
public record ClientCertificates(
    Path authority, Optional<Path> revocations, Optional<Login> login) {
  /** The part of a certificate that is the client's name. */
  public enum Login {
    COMMON_NAME,
    SUBJECT
  }
}
