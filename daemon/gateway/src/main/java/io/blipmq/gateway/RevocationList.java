package io.blipmq.gateway;

import io.blipmq.api.internal.Der;
import java.math.BigInteger;
import java.security.PublicKey;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * One verified revocation list, without the JDK's form of it, which takes several times the memory.
 * Immutable.
 *
 * @param scope its issuing distribution point (RFC 5280, 5.2.5); empty if it has none
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record RevocationList(
    X500Principal issuer,
    PublicKey key,
    Optional<Der> scope,
    Instant issued,
    Optional<BigInteger> number,
    BigInteger[] sortedSerials) {
  private static final String NUMBER = "2.5.29.20";
  private static final String DELTA_INDICATOR = "2.5.29.27";
  private static final String SCOPE = "2.5.29.28";
  private static final String DISTRIBUTION_POINTS = "2.5.29.31";

  // The fields of a scope. A certificate's distribution point also begins with its name.
  private static final int NAME = 0;
  private static final int ONLY_USERS = 1;
  private static final int ONLY_AUTHORITIES = 2;
  private static final int ONLY_SOME_REASONS = 3;
  private static final int INDIRECT = 4;
  private static final int ONLY_ATTRIBUTES = 5;

  /**
   * Converts a list that this key has signed.
   *
   * @throws IllegalArgumentException if it cannot be applied by itself
   */
  static RevocationList of(X509CRL list, PublicKey key) {
    Set<? extends X509CRLEntry> entries =
        Objects.requireNonNullElse(list.getRevokedCertificates(), Set.of());
    Optional<Der> scope = Der.extension(list, SCOPE);
    if (list.getExtensionValue(DELTA_INDICATOR) != null
        || list.hasUnsupportedCriticalExtension()
        || scope.filter(one -> one.flag(INDIRECT)).isPresent()
        || entries.stream()
            .anyMatch(one ->
                one.getCertificateIssuer() != null || one.hasUnsupportedCriticalExtension())) {
      throw new IllegalArgumentException(
          "holds a delta list, an indirect list or an unknown critical extension; give each"
              + " authority's complete list");
    }
    return new RevocationList(
        list.getIssuerX500Principal(),
        key,
        scope,
        list.getThisUpdate().toInstant(),
        Der.extension(list, NUMBER).map(value -> new BigInteger(value.bytes())),
        entries.stream().map(X509CRLEntry::getSerialNumber).sorted().toArray(BigInteger[]::new));
  }

  boolean isOf(X509Certificate authority) {
    return issuer.equals(authority.getSubjectX500Principal())
        && key.equals(authority.getPublicKey());
  }

  boolean revokes(BigInteger serial) {
    return Arrays.binarySearch(sortedSerials, serial) >= 0;
  }

  /**
   * Returns whether this list would name a certificate of its authority if that were revoked. A
   * list with a name covers certificates that name no list, as step-ca issues them.
   *
   * @throws IllegalArgumentException if an extension is not well formed
   */
  boolean covers(X509Certificate certificate) {
    if (scope.isEmpty()) {
      return true;
    }
    Der limits = scope.get();
    if (limits.flag(certificate.getBasicConstraints() < 0 ? ONLY_AUTHORITIES : ONLY_USERS)
        || limits.flag(ONLY_ATTRIBUTES)
        || limits.field(ONLY_SOME_REASONS).isPresent()) {
      return false;
    }
    List<Der> own = names(limits);
    Optional<Der> points = Der.extension(certificate, DISTRIBUTION_POINTS);
    return own.isEmpty()
        || points.isEmpty()
        || points.get().parts().stream()
            .flatMap(one -> names(one).stream())
            .anyMatch(own::contains);
  }

  /** Returns the full names of a distribution point, or its one relative name. */
  private static List<Der> names(Der point) {
    return point
        .field(NAME)
        .map(name -> name.field(0).map(Der::parts).orElse(List.of(name)))
        .orElse(List.of());
  }

  /** Returns whether both are versions of one list. */
  boolean isVersionOf(RevocationList other) {
    return issuer.equals(other.issuer) && key.equals(other.key) && scope.equals(other.scope);
  }

  /** Compares two versions. An authority can reset its clock or its numbers, but rarely both. */
  boolean isOlderThan(RevocationList other) {
    int byNumber = number.flatMap(own -> other.number.map(own::compareTo)).orElse(0);
    int byDate = issued.compareTo(other.issued);
    return byNumber <= 0 && byDate <= 0 && (byNumber < 0 || byDate < 0);
  }

  /** Returns whether the other list adds nothing to this one, or this is its later version. */
  boolean replaces(RevocationList other) {
    return isVersionOf(other)
        && !isOlderThan(other)
        && (other.isOlderThan(this) || Arrays.stream(other.sortedSerials).allMatch(this::revokes));
  }
}
