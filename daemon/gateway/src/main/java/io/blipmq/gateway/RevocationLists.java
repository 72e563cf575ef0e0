package io.blipmq.gateway;

import io.blipmq.api.internal.PemFiles;
import io.blipmq.api.spi.Logger;
import io.blipmq.gateway.connection.auth.CertificatePath;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/**
 * The serial numbers that authorities have revoked. Immutable.
 *
 * <p>The JDK parses each list and verifies its signature. Its revocation checker is not used,
 * because that ignores a list past its date, and may fetch another over the network.
 *
 * @param current the lists in the file. Only they can admit a client.
 * @param earlier lists that were in the file, and that no later version has replaced. Their
 *     revocations still count, so that no change of the file goes back in time.
 */
record RevocationLists(
    Path file,
    List<RevocationList> current,
    List<RevocationList> earlier,
    List<CertificateExpiry> expiries) {
  private static final Logger LOG = Logger.of(RevocationLists.class);
  private static final int SIGNS_LISTS = 6;

  /**
   * Reads a file. It skips the lists of authorities that are not trusted.
   *
   * @throws IOException if a list cannot be applied, an authority has only a list that it has not
   *     signed, or no list remains
   */
  static RevocationLists read(Path file, List<X509Certificate> authorities) throws IOException {
    List<RevocationList> lists = new ArrayList<>();
    List<CertificateExpiry> expiries = new ArrayList<>();
    List<X500Principal> skipped = new ArrayList<>();
    for (X509CRL list : PemFiles.revocationLists(file)) {
      Optional<X509Certificate> signer = signer(list, authorities);
      if (signer.isEmpty()) {
        skipped.add(list.getIssuerX500Principal());
        continue;
      }
      try {
        lists.add(RevocationList.of(list, signer.get().getPublicKey()));
      } catch (IllegalArgumentException e) {
        throw new IOException(file + ": " + e.getMessage(), e);
      }
      if (list.getNextUpdate() != null) {
        expiries.add(
            new CertificateExpiry(
                CertificateExpiry.Kind.REVOCATION_LIST,
                file,
                list.getThisUpdate().toInstant(),
                list.getNextUpdate().toInstant()));
      }
    }
    for (X500Principal name : skipped) {
      boolean needed =
          authorities.stream().anyMatch(one -> one.getSubjectX500Principal().equals(name))
              && lists.stream().noneMatch(one -> one.issuer().equals(name));
      if (needed || lists.isEmpty()) {
        throw new IOException(
            ("%s: no certificate in client_ca has signed the list of %s; add that authority, which"
                    + " needs the key usage cRLSign")
                .formatted(file, name.getName()));
      }
      LOG.info("event=revocation_list_skipped file={} issuer=\"{}\"", file, name.getName());
    }
    return new RevocationLists(file, List.copyOf(lists), List.of(), List.copyOf(expiries));
  }

  private static Optional<X509Certificate> signer(X509CRL list, List<X509Certificate> authorities) {
    for (X509Certificate one : authorities) {
      try {
        if (one.getSubjectX500Principal().equals(list.getIssuerX500Principal())
            && ClientTrust.permits(one, SIGNS_LISTS)) {
          list.verify(one.getPublicKey());
          return Optional.of(one);
        }
      } catch (GeneralSecurityException ofAnotherKey) {
        // An authority may have several keys under one name.
      }
    }
    return Optional.empty();
  }

  /** Returns these lists as the successors of those that were in force. */
  RevocationLists after(RevocationLists before) {
    List<RevocationList> kept =
        before.all().filter(old -> current.stream().noneMatch(one -> one.replaces(old))).toList();
    return new RevocationLists(file, current, kept, expiries);
  }

  private Stream<RevocationList> all() {
    return Stream.concat(current.stream(), earlier.stream());
  }

  /** Describes a list that the file has only in an older version than before. */
  Optional<String> setback() {
    return earlier.stream()
        .filter(old -> current.stream().anyMatch(one -> one.isVersionOf(old)))
        .filter(
            old -> current.stream().allMatch(one -> !one.isVersionOf(old) || one.isOlderThan(old)))
        .findFirst()
        .map(old ->
            "client_crl: %s: the list of %s is older than that of %s, which stays in force"
                .formatted(file, old.issuer().getName(), old.issued()));
  }

  boolean revokes(CertificatePath.Link link) {
    return all()
        .filter(list -> list.revokes(link.serial()))
        .anyMatch(
            list -> CertificatePath.authorityId(list.issuer(), list.key()).equals(link.issuer()));
  }

  int count() {
    return current.stream().mapToInt(list -> list.sortedSerials().length).sum();
  }

  /**
   * Throws if a certificate of a verified path is revoked, or if no list covers the client's.
   *
   * @param path from the client's certificate to the trusted authority
   */
  void check(List<X509Certificate> path) throws CertificateException {
    for (int i = 0; i + 1 < path.size(); i++) {
      X509Certificate issuer = path.get(i + 1);
      BigInteger serial = path.get(i).getSerialNumber();
      if (all().anyMatch(list -> list.isOf(issuer) && list.revokes(serial))) {
        throw ClientTrust.refusal("revoked", path.get(i));
      }
    }
    X509Certificate own = path.getFirst();
    List<RevocationList> lists = current.stream().filter(list -> list.isOf(path.get(1))).toList();
    if (lists.isEmpty()) {
      throw ClientTrust.refusal("client_crl has no list of its authority", own);
    }
    try {
      if (lists.stream().noneMatch(list -> list.covers(own))) {
        throw ClientTrust.refusal(
            "client_crl has only a part of its authority's list, which does not cover it", own);
      }
    } catch (IllegalArgumentException e) {
      throw ClientTrust.refusal("its distribution points cannot be read", own);
    }
  }
}
