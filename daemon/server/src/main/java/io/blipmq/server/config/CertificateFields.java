package io.blipmq.server.config;

import io.blipmq.api.internal.PemFiles;
import io.blipmq.gateway.ClientCertificates;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.PublicKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The fields of a listener that concern its clients' certificates, as configured.
 *
 * @param values the text of each field that is set
 */
record CertificateFields(Map<String, String> values) {
  private static final String CA = "client_ca";
  private static final String CRL = "client_crl";
  private static final String LOGIN = "certificate_login";
  static final List<String> NAMES = List.of(CA, CRL, LOGIN);

  boolean logsIn() {
    return values.containsKey(LOGIN);
  }

  /** Returns what the listener demands; valid only if there are no {@link #problems}. */
  Optional<ClientCertificates> demanded() {
    return file(CA).map(authority -> new ClientCertificates(authority, file(CRL), login()));
  }

  private Optional<Path> file(String field) {
    return Optional.ofNullable(values.get(field)).flatMap(KeyType.file().ofText());
  }

  private Optional<ClientCertificates.Login> login() {
    return Stream.of(ClientCertificates.Login.values())
        .filter(one -> one.name().toLowerCase(Locale.ROOT).equals(values.get(LOGIN)))
        .findFirst();
  }

  /**
   * Returns the mistakes, each beginning with its field.
   *
   * @param nodeAuthority the file of {@code cluster.tls_ca}, if it is set
   */
  List<String> problems(ListenerText listener, Optional<Path> nodeAuthority) {
    List<String> problems = new ArrayList<>();
    for (String field : NAMES.stream().filter(values::containsKey).toList()) {
      if (!field.equals(LOGIN) && file(field).isEmpty()) {
        problems.add(field + ": expected the path of a file");
      }
      if (!field.equals(CA) && !values.containsKey(CA)) {
        problems.add(field + " needs the clients' authority; set client_ca in this listener too");
      }
    }
    if (values.containsKey(CA) && !listener.tls()) {
      problems.add("client_ca needs TLS on every connection; set tls = true too");
    }
    if (logsIn() && login().isEmpty()) {
      problems.add("certificate_login: expected \"common_name\" or \"subject\"");
    }
    if (logsIn() && listener.anonymous()) {
      problems.add("certificate_login gives every client a name; remove anonymous");
    }
    file(CA).flatMap(clients -> sharedAuthority(clients, nodeAuthority)).ifPresent(problems::add);
    return problems;
  }

  /** Returns a problem if the nodes' authority also vouches for these clients. */
  static Optional<String> sharedAuthority(Path clients, Optional<Path> nodeAuthority) {
    List<X509Certificate> nodes =
        nodeAuthority.map(CertificateFields::certificates).orElse(List.of());
    return !nodes.isEmpty()
            && certificates(clients).stream()
                .anyMatch(
                    one -> nodes.stream().anyMatch(its -> vouchesFor(its.getPublicKey(), one)))
        ? Optional.of(
            "client_ca and cluster.tls_ca share an authority, so a device could act as a node;"
                + " give the nodes their own, or use cluster.secret")
        : Optional.empty();
  }

  /** A device can send its authority's certificate along, so that one's issuer counts too. */
  private static boolean vouchesFor(PublicKey key, X509Certificate authority) {
    try {
      authority.verify(key);
      return true;
    } catch (GeneralSecurityException signedByAnother) {
      return key.equals(authority.getPublicKey());
    }
  }

  private static List<X509Certificate> certificates(Path file) {
    try {
      return PemFiles.certificates(file);
    } catch (IOException reportedAtTheStart) {
      return List.of();
    }
  }

  /** Returns the fields as in a variable, each after an ampersand. */
  @Override
  public String toString() {
    return NAMES.stream()
        .filter(values::containsKey)
        .map(name -> "&" + name + "=" + file(name).map(any -> values.get(name)).orElse("…"))
        .collect(Collectors.joining());
  }
}
