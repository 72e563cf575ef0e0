package io.blipmq.cluster;

import io.blipmq.api.internal.PemFiles;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;

/**
 * The secret with which nodes recognize each other, in a TLS handshake.
 *
 * @param own the secret that this node proves in the connections that it opens
 * @param accepted another one that admits nodes, while the secret is introduced or replaced
 * @param admitsUnproven whether nodes without a secret are admitted although this one has its own
 */
public record ClusterSecret(
    Optional<String> own, Optional<String> accepted, boolean admitsUnproven) {
  public static final ClusterSecret NONE =
      new ClusterSecret(Optional.empty(), Optional.empty(), false);

  /** Returns whether there is any secret that a node could prove to this one. */
  public boolean isSet() {
    return own.isPresent() || accepted.isPresent();
  }

  /** Returns whether this node refuses connections without it. */
  public boolean isRequired() {
    return own.isPresent() && !admitsUnproven;
  }

  /** Creates a key, and a certificate with which its holder proves a secret that is set. */
  public PemFiles.Identity newIdentity() {
    return proof().newIdentity();
  }

  /** Returns the check of another node's certificate. */
  public TrustManager trust() {
    return proof();
  }

  private SecretProof proof() {
    return new SecretProof(Stream.concat(own.stream(), accepted.stream()).toList());
  }

  /** Shows no secret. */
  @Override
  public String toString() {
    return "ClusterSecret[own=%s, accepted=%s, admitsUnproven=%s]"
        .formatted(own.isPresent(), accepted.isPresent(), admitsUnproven);
  }
}
