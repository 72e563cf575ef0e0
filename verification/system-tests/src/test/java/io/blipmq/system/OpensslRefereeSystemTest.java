package io.blipmq.system;

import static io.blipmq.system.Authorities.EC;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same certificates and revocation lists before {@code openssl verify} and this broker. Each
 * difference here is listed in docs/mosquitto.md or docs/internals/certificates.md.
 */
@Tag("slow")
@Timeout(300)
final class OpensslRefereeSystemTest {
  private static final String CA = "basicConstraints=critical,CA:TRUE";

  @TempDir Path folder;
  private Authorities files;
  private final Map<Trust, Integer> ports = new LinkedHashMap<>();
  private final List<Case> cases = new ArrayList<>();

  /** The files of a listener; it has no list if that name is empty. */
  private record Trust(String authority, String list) {}

  private enum AdmittedBy {
    BOTH,
    NEITHER,
    ONLY_US,
    ONLY_OPENSSL
  }

  private record Case(Trust trust, String device, AdmittedBy expected) {}

  private void expect(String authority, String list, String device, AdmittedBy outcome) {
    var trust = new Trust(authority + ".pem", list);
    ports.computeIfAbsent(trust, any -> Ports.reserve());
    cases.add(new Case(trust, device, outcome));
  }

  /** Issues a certificate, and expects this outcome on a listener that trusts its issuer. */
  private void issued(String issuer, AdmittedBy outcome, String extension, String... subject)
      throws Exception {
    String name = "device" + cases.size();
    files.device(name, issuer, EC + (extension.isEmpty() ? "" : " -addext " + extension), subject);
    expect(issuer, "", name, outcome);
  }

  private void authorities() throws Exception {
    Map<String, List<String>> unfit =
        Map.of(
            "leaf", List.of("basicConstraints=CA:FALSE"),
            "bare", List.of("subjectAltName=DNS:bare"),
            "unsigning", List.of(CA, "keyUsage=digitalSignature"),
            "servers", List.of(CA, "extendedKeyUsage=serverAuth"),
            "strange", List.of(CA, "1.2.3.4=critical,ASN1:NULL"));
    for (var one : unfit.entrySet()) {
      files.certificate(one.getKey(), "", one.getValue().toArray(String[]::new));
      issued(one.getKey(), AdmittedBy.NEITHER, "", "CN=d");
    }
    expect("leaf", "", "leaf", AdmittedBy.BOTH);
    files.certificate("flat", "", CA + ",pathlen:0", "extendedKeyUsage=clientAuth");
    issued("flat", AdmittedBy.BOTH, "", "CN=d");
    files.authority("too-deep", "flat");
    files.device("below", "too-deep", EC, "CN=below");
    files.join("below.pem", "below.pem", "too-deep.pem");
    expect("flat", "", "below", AdmittedBy.NEITHER);
    expect("too-deep", "", "below", AdmittedBy.BOTH);
    expect("root", "", "below", AdmittedBy.NEITHER);
    files.expired("old", "root");
    expect("root", "", "old", AdmittedBy.NEITHER);
    for (String unfitting :
        List.of("extendedKeyUsage=serverAuth", "keyUsage=keyEncipherment", "nsCertType=server")) {
      issued("root", AdmittedBy.NEITHER, unfitting, "CN=d");
    }
    issued("root", AdmittedBy.NEITHER, "1.2.3.4=critical,ASN1:NULL", "CN=d");
  }

  private void nameConstraints() throws Exception {
    String limits =
        "nameConstraints=critical,permitted;DNS:fleet.example,permitted;email:fleet.example,"
            + "excluded;DNS:lab.fleet.example";
    files.certificate("limited", "", CA, limits);
    files.certificate("delegated", "root", CA, limits);
    String inside = "subjectAltName=DNS:d.fleet.example";
    for (String issuer : List.of("limited", "delegated")) {
      issued(issuer, AdmittedBy.BOTH, inside, "CN=d");
      issued(issuer, AdmittedBy.BOTH, "", "CN=d.fleet.example", "emailAddress=d@fleet.example");
      issued(issuer, AdmittedBy.NEITHER, "subjectAltName=DNS:d.other.example", "CN=d");
      issued(issuer, AdmittedBy.NEITHER, "subjectAltName=DNS:d.lab.fleet.example", "CN=d");
      issued(issuer, AdmittedBy.NEITHER, "", "CN=d.other.example");
      issued(issuer, AdmittedBy.NEITHER, "", "CN=d_1.other.example");
      issued(issuer, AdmittedBy.NEITHER, inside, "CN=d", "emailAddress=d@other.example");
      issued(issuer, AdmittedBy.ONLY_OPENSSL, "", "CN=d");
    }
  }

  private void lists() throws Exception {
    String point = EC + " -addext crlDistributionPoints=URI:http://lists.example/";
    files.device("first", "root", point + "1", "CN=first");
    files.device("second", "root", point + "2", "CN=second");
    files.device("plain");
    files.device("lost");
    files.revoke("whole.crl", "root", "", "lost");
    for (String scope : List.of("part1", "part2", "step", "authorities", "reasons")) {
      files.revoke(scope + ".crl", "root", "-crlexts " + scope, "lost");
      expect("root", scope + ".crl", "lost", AdmittedBy.NEITHER);
    }
    files.join("parts.crl", "part1.crl", "part2.crl");
    expect("root", "whole.crl", "first", AdmittedBy.BOTH);
    expect("root", "whole.crl", "lost", AdmittedBy.NEITHER);
    expect("root", "parts.crl", "second", AdmittedBy.BOTH);
    expect("root", "part1.crl", "first", AdmittedBy.BOTH);
    expect("root", "part1.crl", "second", AdmittedBy.NEITHER);
    expect("root", "authorities.crl", "plain", AdmittedBy.NEITHER);
    expect("root", "reasons.crl", "plain", AdmittedBy.NEITHER);
    expect("root", "step.crl", "plain", AdmittedBy.ONLY_US);

    files.revoke("past.crl", "root", "-crl_lastupdate 200101000000Z -crl_nextupdate 200201000000Z");
    files.revoke(
        "early.crl", "root", "-crl_lastupdate 490101000000Z -crl_nextupdate 490201000000Z");
    expect("root", "past.crl", "plain", AdmittedBy.ONLY_US);
    expect("root", "early.crl", "plain", AdmittedBy.ONLY_US);

    files.authority("removed", "");
    files.device("former", "removed", EC, "CN=former");
    files.revoke("removed.crl", "removed", "");
    files.join("leftover.crl", "removed.crl", "whole.crl");
    files.join("two.pem", "root.pem", "removed.pem");
    expect("root", "leftover.crl", "plain", AdmittedBy.BOTH);
    expect("root", "leftover.crl", "former", AdmittedBy.NEITHER);
    expect("two", "whole.crl", "former", AdmittedBy.NEITHER);
  }

  @Test
  void theBrokerRefusesWhatOpensslRefusesExceptAsDocumented() throws Exception {
    files = Authorities.in(folder);
    authorities();
    nameConstraints();
    lists();
    String listeners = ports.keySet().stream().map(this::listener).collect(Collectors.joining(","));
    try (var _ =
        files.serve(Daemon.in(folder), 0).with("BLIPMQ_SERVER_LISTENERS", listeners).start()) {
      Map<Case, AdmittedBy> wrong = new LinkedHashMap<>();
      for (Case one : cases) {
        AdmittedBy seen = outcome(one);
        if (seen != one.expected()) {
          wrong.put(one, seen);
        }
      }
      assertThat(wrong).isEmpty();
    }
  }

  private String listener(Trust trust) {
    return "mqtt+tls://127.0.0.1:%d?certificate_login=subject&client_ca=%s%s"
        .formatted(
            ports.get(trust),
            files.file(trust.authority()),
            trust.list().isEmpty() ? "" : "&client_crl=" + files.file(trust.list()));
  }

  private AdmittedBy outcome(Case one) throws Exception {
    boolean theirs = files.verifies(one.trust().authority(), one.trust().list(), one.device());
    try (TlsPeer device = TlsPeer.to(ports.get(one.trust()), files.client(one.device()))) {
      if (device.connect("c" + cases.indexOf(one))) {
        return theirs ? AdmittedBy.BOTH : AdmittedBy.ONLY_US;
      }
      return theirs ? AdmittedBy.ONLY_OPENSSL : AdmittedBy.NEITHER;
    }
  }
}
