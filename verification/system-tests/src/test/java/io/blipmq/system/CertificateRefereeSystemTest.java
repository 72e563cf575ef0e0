package io.blipmq.system;

import static io.blipmq.system.Authorities.EC;
import static io.blipmq.system.Authorities.RSA;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The same certificates, revocation lists and ACL file on mosquitto and on this broker. Each
 * difference here is listed in docs/mosquitto.md or docs/internals/certificates.md.
 */
@Tag("slow")
final class CertificateRefereeSystemTest {
  private static final String REFUSED = "refused";
  private static final String NOTHING = "";
  private static final String LISTED = "listed";
  private static final String BOTH = "own listed";

  @TempDir Path folder;
  private Authorities files;
  private final List<Setup> setups = new ArrayList<>();
  private final List<Case> cases = new ArrayList<>();

  /** A listener of each broker. */
  private record Setup(String authority, String list, String login, int ours, int theirs) {}

  /** What each broker permits a certificate, under the rules for this user name. */
  private record Case(Setup setup, String certificate, String user, String ours, String theirs) {}

  private Setup listener(String authority, String list, String login) {
    setups.add(new Setup(authority, list, login, Ports.reserve(), Ports.reserve()));
    return setups.getLast();
  }

  private void same(Setup setup, String certificate, String user, String outcome) {
    cases.add(new Case(setup, certificate, user, outcome, outcome));
  }

  private void named(Setup setup, String name, String ours, String theirs) throws Exception {
    String file = "named" + cases.size();
    files.device(file, "root", EC, "CN=" + name);
    cases.add(new Case(setup, file, name, ours, theirs));
  }

  private void names(Setup plain) throws Exception {
    for (String name : List.of("Smith, Anna", "Küche-温度", "00:1a:2b", "a=b;<c>", "a\\b", "*.x")) {
      named(plain, name, BOTH, BOTH);
    }
    named(plain, "a+b", LISTED, LISTED);
    named(plain, "#", LISTED, LISTED);
    named(plain, "site/7", LISTED, BOTH);
    files.device("two", "root", EC, "CN=first", "CN=second");
    cases.add(new Case(plain, "two", "first", REFUSED, BOTH));
    files.device("none", "root", EC, "O=nameless");
    same(plain, "none", "nameless", REFUSED);
  }

  private void subjects(Setup subject) throws Exception {
    files.device("full", "root", EC, "C=DE", "O=Müller, Söhne", "CN=a=b", "emailAddress=a@b.c");
    same(subject, "full", "emailAddress=a@b.c,CN=a=b,O=M\\C3\\BCller\\, S\\C3\\B6hne,C=DE", BOTH);
    files.device("serial", "root", EC, "DC=example", "street=x", "serialNumber=7", "UID=u");
    same(subject, "serial", "UID=u,serialNumber=7,street=x,DC=example", BOTH);
    same(subject, "two", "CN=second,CN=first", BOTH);
    same(subject, "none", "O=nameless", BOTH);
  }

  private void issuers(Setup plain) throws Exception {
    files.device("ec");
    files.device("rsa", "root", RSA, "CN=rsa");
    files.device("lost");
    files.device("renewed", "root", EC, "CN=lost");
    files.expired("old", "root");
    for (String authority : List.of("middle", "withdrawn", "unlisted")) {
      files.authority(authority, "root");
      files.device("of-" + authority, authority, EC, "CN=of-" + authority);
      files.join("of-" + authority + ".pem", "of-" + authority + ".pem", authority + ".pem");
    }
    files.device("bare", "middle", EC, "CN=bare");
    files.device("lost-below", "middle", EC, "CN=lost-below");
    files.revoke("root.crl", "root", "", "lost", "withdrawn");
    files.revoke("middle.crl", "middle", "", "lost-below");
    files.revoke("withdrawn.crl", "withdrawn", "");
    files.join("all.pem", "root.pem", "middle.pem", "withdrawn.pem");
    files.join("all.crl", "root.crl", "middle.crl", "withdrawn.crl");
    files.revoke("past.crl", "root", "-crl_lastupdate 200101000000Z -crl_nextupdate 200201000000Z");
    for (String name : List.of("ec", "rsa", "of-middle", "bare")) {
      same(plain, name, name, BOTH);
    }
    for (String name : List.of("lost", "lost-below", "old", "of-unlisted")) {
      same(plain, name, name, REFUSED);
    }
    same(plain, "renewed", "lost", BOTH);
    cases.add(new Case(plain, "of-withdrawn", "of-withdrawn", REFUSED, BOTH));
    cases.add(new Case(listener("root.pem", "past.crl", "common_name"), "ec", "ec", BOTH, REFUSED));
  }

  @Test
  void bothBrokersPermitTheSameExceptAsDocumented() throws Exception {
    files = Authorities.in(folder);
    Setup plain = listener("all.pem", "all.crl", "common_name");
    issuers(plain);
    names(plain);
    subjects(listener("all.pem", "all.crl", "subject"));
    StringBuilder acl = new StringBuilder("pattern write own/%u\n");
    cases.stream()
        .map(Case::user)
        .distinct()
        .forEach(user ->
            acl.append("user %s\ntopic write listed/%d\n".formatted(user, user.hashCode())));
    Files.writeString(folder.resolve("acl"), acl);
    files.run("crl -in root.crl -outform DER -out root.der");
    int der = Ports.reserve();
    StringBuilder theirs = new StringBuilder("acl_file " + files.file("acl") + "\n");
    StringBuilder ours =
        new StringBuilder(files.listener(der, "root.pem", "root.der", "common_name"));
    for (Setup one : setups) {
      theirs.append(mosquittoListener(one));
      ours.append(',').append(files.listener(one.ours(), one.authority(), one.list(), one.login()));
    }
    var belowTheFile = new Setup("root.pem", "middle.crl", "common_name", 0, Ports.reserve());
    theirs.append(mosquittoListener(belowTheFile));
    Daemon daemon =
        files
            .serve(Daemon.in(folder), 0)
            .with("BLIPMQ_SERVER_LISTENERS", ours.toString())
            .with("BLIPMQ_AUTH_ACL_FILE", files.file("acl"));
    try (var _ = Mosquitto.start(folder, theirs.toString());
        var _ = daemon.start()) {
      Map<Case, List<String>> wrong = new LinkedHashMap<>();
      for (Case one : cases) {
        List<String> seen =
            List.of(
                outcome(one.setup().ours(), one.certificate(), one.user()),
                outcome(one.setup().theirs(), one.certificate(), one.user()));
        if (!seen.equals(List.of(one.ours(), one.theirs()))) {
          wrong.put(one, seen);
        }
      }
      assertThat(wrong).isEmpty();
      assertThat(outcome(belowTheFile.theirs(), "of-middle", "of-middle")).isEqualTo(BOTH);
      assertThat(outcome(der, "ec", "ec")).isEqualTo(BOTH);
      assertThat(outcome(der, "lost", "lost")).isEqualTo(REFUSED);
      assertThat(outcome(plain.ours(), "ec", "rsa")).isEqualTo(NOTHING);
    }
  }

  private String mosquittoListener(Setup one) {
    return """
    listener %d 127.0.0.1
    certfile %s
    keyfile %s
    cafile %s
    crlfile %s
    require_certificate true
    use_%s_as_username true
    """
        .formatted(
            one.theirs(),
            files.file("server.pem"),
            files.file("server.key"),
            files.file(one.authority()),
            files.file(one.list()),
            one.login().equals("subject") ? "subject" : "identity");
  }

  private String outcome(int port, String certificate, String user) throws Exception {
    try (TlsPeer device = TlsPeer.to(port, files.client(certificate))) {
      if (!device.connect("c", "other", "secret")) {
        return REFUSED;
      }
      // If the name's wildcard took effect, it would match this topic.
      String own = "own/" + (user.equals("#") ? "x" : user.replace("+", "x"));
      return ((device.publish(own) ? "own " : "")
              + (device.publish("listed/" + user.hashCode()) ? LISTED : ""))
          .strip();
    }
  }
}
