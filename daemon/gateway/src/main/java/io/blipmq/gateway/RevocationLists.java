package io.blipmq.gateway;

import io.blipmq.api.internal.PemFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509CRLEntry;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.security.auth.x500.X500Principal;

/**
 * The serial numbers that authorities have revoked. Immutable.
 *
 * <p>The JDK parses each list and verifies its signature. Its revocation checker is not used,
 * because that ignores a list past its date, and may fetch another over the network.
 */
final class RevocationLists {
  private static final String DELTA_INDICATOR = "2.5.29.27";

  private final List<Revoked> lists;
  private final List<CertificateExpiry> expiries;

  /** One list, without the JDK's form of it, which takes several times the memory. */
  @SuppressWarnings("ArrayRecordComponent") // private, and never compared
  private record Revoked(X500Principal issuer, PublicKey key, BigInteger[] sortedSerials) {
    boolean isOf(X509Certificate authority) {
      return issuer.equals(authority.getSubjectX500Principal())
          && key.equals(authority.getPublicKey());
    }
  }

  private RevocationLists(List<Revoked> lists, List<CertificateExpiry> expiries) {
    this.lists = lists;
    this.expiries = expiries;
  }

  /**
   * Reads a file.
   *
   * @throws IOException unless it holds complete lists, each signed by one of the authorities
   */
  static RevocationLists read(Path file, List<X509Certificate> authorities) throws IOException {
    List<Revoked> lists = new ArrayList<>();
    List<CertificateExpiry> expiries = new ArrayList<>();
    for (X509CRL list : PemFiles.revocationLists(file)) {
      X509Certificate signer =
          signer(list, authorities)
              .orElseThrow(() ->
                  new IOException(
                      "%s: no certificate in client_ca has signed the list of %s; add that authority"
                          .formatted(file, list.getIssuerX500Principal().getName())));
      lists.add(
          new Revoked(list.getIssuerX500Principal(), signer.getPublicKey(), serials(file, list)));
      if (list.getNextUpdate() != null) {
        expiries.add(
            new CertificateExpiry(
                CertificateExpiry.Kind.REVOCATION_LIST,
                file,
                list.getThisUpdate().toInstant(),
                list.getNextUpdate().toInstant()));
      }
    }
    return new RevocationLists(List.copyOf(lists), List.copyOf(expiries));
  }

  private static Optional<X509Certificate> signer(X509CRL list, List<X509Certificate> authorities) {
    for (X509Certificate one : authorities) {
      try {
        if (one.getSubjectX500Principal().equals(list.getIssuerX500Principal())) {
          list.verify(one.getPublicKey());
          return Optional.of(one);
        }
      } catch (GeneralSecurityException ofAnotherKey) {
        // An authority may have several keys under one name.
      }
    }
    return Optional.empty();
  }

  private static BigInteger[] serials(Path file, X509CRL list) throws IOException {
    Set<? extends X509CRLEntry> entries =
        Objects.requireNonNullElse(list.getRevokedCertificates(), Set.of());
    if (list.getExtensionValue(DELTA_INDICATOR) != null
        || list.hasUnsupportedCriticalExtension()
        || entries.stream().anyMatch(entry -> entry.getCertificateIssuer() != null)) {
      throw new IOException(
          file
              + ": holds a delta list, an indirect list or an unknown critical extension; give each"
              + " authority's complete list");
    }
    return entries.stream().map(X509CRLEntry::getSerialNumber).sorted().toArray(BigInteger[]::new);
  }

  List<CertificateExpiry> expiries() {
    return expiries;
  }

  int count() {
    return lists.stream().mapToInt(list -> list.sortedSerials().length).sum();
  }

  /**
   * Throws if a certificate of a verified path is revoked, or if the client's issuer has no list.
   *
   * @param path from the client's certificate to the trusted authority
   */
  void check(List<X509Certificate> path) throws CertificateException {
    for (int i = 0; i + 1 < path.size(); i++) {
      X509Certificate issuer = path.get(i + 1);
      BigInteger serial = path.get(i).getSerialNumber();
      List<Revoked> own = lists.stream().filter(list -> list.isOf(issuer)).toList();
      if (i == 0 && own.isEmpty()) {
        throw ClientTrust.refusal("client_crl has no list of its authority", path.get(i));
      }
      if (own.stream().anyMatch(list -> Arrays.binarySearch(list.sortedSerials(), serial) >= 0)) {
        throw ClientTrust.refusal("revoked", path.get(i));
      }
    }
  }
}
