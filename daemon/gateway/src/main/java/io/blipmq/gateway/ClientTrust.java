package io.blipmq.gateway;

import io.blipmq.api.internal.CertificateNames;
import io.blipmq.api.internal.NameConstraints;
import io.blipmq.api.internal.PemFiles;
import io.blipmq.gateway.connection.auth.CertificatePath;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.CertificateException;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.PKIXCertPathBuilderResult;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.CertPathTrustManagerParameters;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import javax.security.auth.x500.X500Principal;

/**
 * Decides on clients' certificates, by one version of a listener's files. It never uses the
 * network. Immutable.
 *
 * @param authorities all certificates of the authority's file
 * @param roots those that no other one has issued. The rest are intermediates, which can be revoked
 *     and expire.
 * @param rootExpiries when each root expires, by its {@linkplain CertificatePath#authorityId id}
 * @param usages the JDK's check that a certificate is meant for a TLS client
 */
record ClientTrust(
    ClientCertificates files,
    List<X509Certificate> authorities,
    Set<TrustAnchor> roots,
    Map<String, Instant> rootExpiries,
    X509TrustManager usages,
    Optional<RevocationLists> revocations)
    implements CertificatePath.Trust {
  private static final int MAX_NAME_CHARS = 1_024;
  private static final int SIGNS_CERTIFICATES = 5;
  private static final String BASIC_CONSTRAINTS = "2.5.29.19";
  private static final String CLIENT_USAGE = "1.3.6.1.5.5.7.3.2";

  /**
   * An accepted certificate.
   *
   * @param path from the client's certificate to a root
   * @param expires when the first certificate of the path does
   * @param name the client's name; empty unless certificates are logins
   */
  record Verified(List<X509Certificate> path, Instant expires, Optional<String> name) {}

  /** Reads the files. The exception's message names the field and the remedy. */
  static ClientTrust read(ClientCertificates files) throws IOException {
    return readAuthorities(files, Optional.empty()).withListsRead();
  }

  /** Like {@link #read}, for only the authorities. */
  ClientTrust withAuthoritiesRead() throws IOException {
    return readAuthorities(files, revocations);
  }

  private static ClientTrust readAuthorities(
      ClientCertificates files, Optional<RevocationLists> lists) throws IOException {
    try {
      List<X509Certificate> all = PemFiles.certificates(files.authority());
      refuseIgnoredBlocks(files);
      Set<TrustAnchor> roots =
          all.stream()
              .filter(one -> !isIntermediate(one, all))
              .map(one -> new TrustAnchor(one, null))
              .collect(Collectors.toUnmodifiableSet());
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(new CertPathTrustManagerParameters(parameters(roots, new X509CertSelector())));
      Map<String, Instant> expiries =
          roots.stream()
              .map(TrustAnchor::getTrustedCert)
              .collect(
                  Collectors.toUnmodifiableMap(
                      ClientTrust::id,
                      one -> one.getNotAfter().toInstant(),
                      (one, other) -> one.isAfter(other) ? one : other));
      return new ClientTrust(
          files, all, roots, expiries, (X509TrustManager) factory.getTrustManagers()[0], lists);
    } catch (IOException | GeneralSecurityException e) {
      throw new IOException("client_ca: " + e.getMessage(), e);
    }
  }

  /** Refuses the parts of a file with which OpenSSL would keep clients out. */
  private static void refuseIgnoredBlocks(ClientCertificates files) throws IOException {
    Path file = files.authority();
    if (PemFiles.hasTrustSettings(file)) {
      throw new IOException(
          file
              + ": a TRUSTED CERTIFICATE has trust settings, which would be ignored; convert those"
              + " that may admit clients with: openssl x509 -in FILE -out NEW");
    }
    if (files.revocations().isEmpty() && PemFiles.hasRevocationList(file)) {
      throw new IOException(
          file
              + ": holds a revocation list, which would be ignored; set client_ca and client_crl of"
              + " a [[listener]] to this file");
    }
  }

  /** Like {@link #read}, for only the revocation lists. */
  ClientTrust withListsRead() throws IOException {
    if (files.revocations().isEmpty()) {
      return this;
    }
    try {
      RevocationLists read = RevocationLists.read(files.revocations().get(), authorities);
      return new ClientTrust(
          files,
          authorities,
          roots,
          rootExpiries,
          usages,
          Optional.of(revocations.map(read::after).orElse(read)));
    } catch (IOException e) {
      throw new IOException("client_crl: " + e.getMessage(), e);
    }
  }

  static boolean isIntermediate(X509Certificate one, List<X509Certificate> all) {
    X500Principal issuer = one.getIssuerX500Principal();
    return !isSelfIssued(one)
        && all.stream().anyMatch(other -> other.getSubjectX500Principal().equals(issuer));
  }

  private static PKIXBuilderParameters parameters(Set<TrustAnchor> roots, X509CertSelector target)
      throws GeneralSecurityException {
    var parameters = new PKIXBuilderParameters(roots, target);
    parameters.setRevocationEnabled(false);
    return parameters;
  }

  List<CertificateExpiry> expiries() {
    return Stream.concat(
            Stream.of(CertificateExpiry.ofAuthorities(files.authority(), authorities)),
            revocations.stream().flatMap(lists -> lists.expiries().stream()))
        .toList();
  }

  /**
   * Checks the certificates that a client has sent, its own first.
   *
   * @throws CertificateException whose message has the cause and the certificate's subject
   */
  Verified verify(List<X509Certificate> sent) throws CertificateException {
    X509Certificate own = sent.getFirst();
    checkDates(own);
    List<X509Certificate> path = path(sent);
    checkDates(path.getLast());
    checkAuthorities(path);
    try {
      usages.checkClientTrusted(
          path.toArray(X509Certificate[]::new), own.getPublicKey().getAlgorithm());
    } catch (CertificateException e) {
      throw refusal(String.valueOf(e.getMessage()), own);
    }
    checkRevocation(path);
    return new Verified(
        path,
        path.stream()
            .map(one -> one.getNotAfter().toInstant())
            .min(Instant::compareTo)
            .orElseThrow(),
        files.login().isEmpty() ? Optional.empty() : Optional.of(name(own, files.login().get())));
  }

  /** Applies the limits of each authority that the JDK ignores, as OpenSSL does. */
  private static void checkAuthorities(List<X509Certificate> path) throws CertificateException {
    X509Certificate own = path.getFirst();
    int intermediates = 0;
    for (int i = 1; i < path.size(); i++) {
      X509Certificate authority = path.get(i);
      String name = authority.getSubjectX500Principal().getName();
      if (authority.hasUnsupportedCriticalExtension()) {
        throw refusal(name + " has an unknown critical extension", own);
      }
      if (authority.equals(own)) {
        return;
      }
      if (!mayIssue(authority, intermediates)) {
        throw refusal(name + " may not issue it", own);
      }
      if (!path.subList(0, i).stream()
          .filter(one -> one.equals(own) || !isSelfIssued(one))
          .allMatch(one -> NameConstraints.permit(authority, one))) {
        throw refusal("outside the name constraints of " + name, own);
      }
      intermediates += isSelfIssued(authority) ? 0 : 1;
    }
  }

  /** Without basic constraints, version 1 or a key usage shows that a root is an authority. */
  private static boolean mayIssue(X509Certificate authority, int intermediates)
      throws CertificateException {
    List<String> usages = authority.getExtendedKeyUsage();
    return permits(authority, SIGNS_CERTIFICATES)
        && (usages == null || usages.contains(CLIENT_USAGE))
        && (authority.getExtensionValue(BASIC_CONSTRAINTS) != null
            ? authority.getBasicConstraints() >= intermediates
            : authority.getKeyUsage() != null
                || (authority.getVersion() == 1 && isSelfIssued(authority)));
  }

  /** Returns whether the key may be used for the purpose with this bit in a key usage. */
  static boolean permits(X509Certificate one, int usage) {
    boolean[] usages = one.getKeyUsage();
    return usages == null || usages[usage];
  }

  private static boolean isSelfIssued(X509Certificate one) {
    return one.getIssuerX500Principal().equals(one.getSubjectX500Principal());
  }

  /** Checks a path that these authorities have verified. */
  void checkRevocation(List<X509Certificate> path) throws CertificateException {
    if (revocations.isPresent()) {
      revocations.get().check(path);
    }
  }

  /** Returns the parts of a verified path by which later versions of the files can judge it. */
  CertificatePath describe(List<X509Certificate> path) {
    long expiresMillis = path.getFirst().getNotAfter().toInstant().toEpochMilli();
    List<CertificatePath.Link> links = new ArrayList<>();
    for (int i = 0; i + 1 < path.size(); i++) {
      X509Certificate one = path.get(i);
      links.add(new CertificatePath.Link(id(path.get(i + 1)), one.getSerialNumber()));
      if (i > 0 && !authorities.contains(one)) {
        expiresMillis = Math.min(expiresMillis, one.getNotAfter().toInstant().toEpochMilli());
      }
    }
    return new CertificatePath(expiresMillis, List.copyOf(links));
  }

  private static String id(X509Certificate authority) {
    return CertificatePath.authorityId(
        authority.getSubjectX500Principal(), authority.getPublicKey());
  }

  @Override
  public boolean hasRoot(CertificatePath path) {
    Instant now = Instant.now();
    return path.links().stream()
        .anyMatch(link -> !now.isAfter(rootExpiries.getOrDefault(link.issuer(), Instant.MIN)));
  }

  @Override
  public boolean revokes(CertificatePath path) {
    return revocations.isPresent() && path.links().stream().anyMatch(revocations.get()::revokes);
  }

  private List<X509Certificate> path(List<X509Certificate> sent) throws CertificateException {
    X509Certificate own = sent.getFirst();
    List<X509Certificate> known = Stream.concat(sent.stream(), authorities.stream()).toList();
    try {
      var target = new X509CertSelector();
      target.setCertificate(own);
      PKIXBuilderParameters parameters = parameters(roots, target);
      parameters.addCertStore(
          CertStore.getInstance("Collection", new CollectionCertStoreParameters(known)));
      var built = (PKIXCertPathBuilderResult) CertPathBuilder.getInstance("PKIX").build(parameters);
      List<X509Certificate> path = new ArrayList<>();
      built.getCertPath().getCertificates().forEach(one -> path.add((X509Certificate) one));
      if (path.isEmpty()) {
        // The client's certificate is itself a root, so it is its own issuer.
        return List.of(own, own);
      }
      path.add(renewed(built.getTrustAnchor().getTrustedCert()));
      return List.copyOf(path);
    } catch (GeneralSecurityException e) {
      // The builder does not say why it has found no path.
      for (X509Certificate one : known) {
        if (one.getSubjectX500Principal().equals(own.getIssuerX500Principal())) {
          checkDates(one);
        }
      }
      throw refusal("unknown authority " + own.getIssuerX500Principal().getName(), own);
    }
  }

  /** The JDK ignores a root's dates, and may pick an old root instead of its renewal. */
  private X509Certificate renewed(X509Certificate root) {
    Instant now = Instant.now();
    return authorities.stream()
        .filter(one -> one.getPublicKey().equals(root.getPublicKey()))
        .filter(one -> one.getSubjectX500Principal().equals(root.getSubjectX500Principal()))
        .filter(one -> !now.isBefore(one.getNotBefore().toInstant()))
        .max(Comparator.comparing(X509Certificate::getNotAfter))
        .orElse(root);
  }

  private static void checkDates(X509Certificate one) throws CertificateException {
    Instant now = Instant.now();
    if (now.isAfter(one.getNotAfter().toInstant())) {
      throw refusal("expired at " + one.getNotAfter().toInstant(), one);
    }
    if (now.isBefore(one.getNotBefore().toInstant())) {
      throw refusal("not valid before " + one.getNotBefore().toInstant(), one);
    }
  }

  private static String name(X509Certificate own, ClientCertificates.Login login)
      throws CertificateException {
    X500Principal subject = own.getSubjectX500Principal();
    List<String> names =
        switch (login) {
          case COMMON_NAME -> CertificateNames.commonNames(subject);
          case SUBJECT -> List.of(CertificateNames.subject(subject));
        };
    if (names.size() != 1) {
      throw refusal("no name, because it has " + names.size() + " common names", own);
    }
    String name = names.getFirst();
    if (name.isEmpty()
        || name.length() > MAX_NAME_CHARS
        || name.chars().anyMatch(Character::isISOControl)
        || CertificateNames.isGarbled(subject)) {
      throw refusal("no name of 1 to " + MAX_NAME_CHARS + " printable characters", own);
    }
    return name;
  }

  /** The exception has no cause, because the log shows the innermost message. */
  static CertificateException refusal(String cause, X509Certificate certificate) {
    return new CertificateException(
        "certificate refused: %s; subject %s, serial number %X"
            .formatted(
                cause,
                certificate.getSubjectX500Principal().getName(),
                certificate.getSerialNumber()));
  }
}
