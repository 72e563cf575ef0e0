package io.blipmq.system;

import static org.assertj.core.api.Assumptions.assumeThat;

import io.blipmq.api.internal.PemFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Certificates and revocation lists from the openssl command. Each certificate is {@code NAME.pem},
 * with its key in {@code NAME.key}. The broker's is {@code server}.
 */
record Authorities(Path folder) {
  static final String EC = "-newkey ec -pkeyopt ec_paramgen_curve:P-256";
  static final String RSA = "-newkey rsa:2048";
  private static final Instant END_OF_2020 = Instant.parse("2021-01-01T00:00:00Z");
  private static final String LEAF = " -addext basicConstraints=CA:FALSE";
  private static final String AUTHORITY =
      " -addext basicConstraints=critical,CA:TRUE -addext keyUsage=keyCertSign,cRLSign";

  /** Creates the broker's certificate, and the authority {@code root}. */
  static Authorities in(Path folder) throws Exception {
    assumeThat(Programs.runs("openssl", "version")).as("openssl is installed").isTrue();
    var made = new Authorities(folder);
    made.request("server", "-x509 -addext subjectAltName=IP:127.0.0.1 " + EC, "CN=server");
    made.authority("root", "");
    return made;
  }

  String file(String name) {
    return folder.resolve(name).toString();
  }

  /** Creates an authority; a root if the issuer is empty. */
  void authority(String name, String issuer) throws Exception {
    request(name, "-x509 " + EC + AUTHORITY + signedBy(issuer), "CN=" + name);
  }

  /** Creates a certificate with exactly these extensions; self-signed if the issuer is empty. */
  void certificate(String name, String issuer, String... extensions) throws Exception {
    String added = " -addext " + String.join(" -addext ", extensions);
    request(name, "-x509 " + EC + added + signedBy(issuer), "CN=" + name);
  }

  /** Issues a certificate of {@code root} for that common name. */
  void device(String name) throws Exception {
    device(name, "root", EC, "CN=" + name);
  }

  /** Issues a certificate. The subject's attributes are in their encoded order. */
  void device(String name, String issuer, String options, String... subject) throws Exception {
    request(name, "-x509 " + options + LEAF + signedBy(issuer), subject);
  }

  /** Creates an authority that was valid in 2020. */
  void expiredAuthority(String name, String issuer) throws Exception {
    dated(name, issuer, AUTHORITY, END_OF_2020);
  }

  /** Issues a certificate that was valid in 2020. */
  void expired(String name, String issuer) throws Exception {
    expiring(name, issuer, END_OF_2020);
  }

  /** Issues a certificate that is valid from 2020 until then. */
  void expiring(String name, String issuer, Instant end) throws Exception {
    dated(name, issuer, " -addext subjectAltName=IP:127.0.0.1", end);
  }

  private void dated(String name, String issuer, String extensions, Instant end) throws Exception {
    request(name, EC + extensions, "CN=" + name);
    sign(
        issuer,
        "",
        "-batch -notext -rand_serial -outdir . -startdate 200101000000Z -enddate "
            + DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'").format(end.atOffset(ZoneOffset.UTC))
            + " -in %s.pem -out dated.pem".formatted(name));
    replace("dated.pem", name + ".pem");
  }

  /** Replaces the file with the issuer's list of these certificates. */
  void revoke(String file, String issuer, String options, String... names) throws Exception {
    StringBuilder index = new StringBuilder();
    for (String name : names) {
      BigInteger serial =
          PemFiles.certificates(folder.resolve(name + ".pem")).getFirst().getSerialNumber();
      String digits = HexFormat.of().formatHex(serial.toByteArray()).replaceFirst("^00", "");
      index.append(
          "R\t491231000000Z\t200101000000Z\t%s\tunknown\t/CN=%s\n"
              .formatted(digits.toUpperCase(Locale.ROOT), name));
    }
    sign(issuer, index.toString(), "-gencrl -out list.new " + options);
    replace("list.new", file);
  }

  /** Replaces the file with the contents of the others. */
  void join(String file, String... parts) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String part : parts) {
      text.append(Files.readString(folder.resolve(part)));
    }
    Files.writeString(folder.resolve("joined.new"), text);
    replace("joined.new", file);
  }

  private void replace(String source, String target) throws IOException {
    Files.move(folder.resolve(source), folder.resolve(target), StandardCopyOption.ATOMIC_MOVE);
  }

  private static String signedBy(String issuer) {
    return issuer.isEmpty() ? "" : " -CA %s.pem -CAkey %1$s.key".formatted(issuer);
  }

  private void request(String name, String options, String... subject) throws Exception {
    var text = new StringBuilder("[req]\nprompt=no\nutf8=yes\ndistinguished_name=dn\n[dn]\n");
    for (int i = 0; i < subject.length; i++) {
      text.append(i)
          .append('.')
          .append(subject[i].replace("\\", "\\\\").replaceFirst("=", "='"))
          .append("'\n");
    }
    Files.writeString(folder.resolve("request.cnf"), text);
    run(
        "req -new -nodes -config request.cnf -keyout %s.key -out %1$s.pem %s"
            .formatted(name, options));
  }

  private void sign(String issuer, String index, String options) throws Exception {
    Files.writeString(folder.resolve("index"), index);
    Files.writeString(
        folder.resolve("ca.cnf"),
        """
        [ca]
        default_ca=own
        [own]
        database=index
        serial=serial
        default_md=sha256
        default_crl_days=30
        copy_extensions=copy
        policy=any
        [any]
        commonName=supplied
        # The scopes of lists, for -crlexts.
        [part1]
        issuingDistributionPoint=critical,fullname:URI:http://lists.example/1
        [part2]
        issuingDistributionPoint=critical,fullname:URI:http://lists.example/2
        [step]
        issuingDistributionPoint=critical,fullname:URI:https://ca.example/1.0/crl,onlyuser:TRUE
        [authorities]
        issuingDistributionPoint=critical,onlyCA:TRUE
        [reasons]
        issuingDistributionPoint=critical,onlysomereasons:keyCompromise
        """);
    run("ca -config ca.cnf -cert %s.pem -keyfile %1$s.key %s".formatted(issuer, options));
  }

  /** Returns whether openssl accepts a client's certificate; the list's name may be empty. */
  boolean verifies(String authority, String list, String name) throws Exception {
    String lists = list.isEmpty() ? "" : "-crl_check -CRLfile " + list;
    return attempt(
            "verify -purpose sslclient -partial_chain -trusted %s %s -untrusted %s.pem %3$s.pem"
                .formatted(authority, lists, name))
        .contains(name + ".pem: OK");
  }

  /** Returns what openssl learns from a handshake in which it shows no certificate. */
  String handshake(int port) throws Exception {
    return attempt("s_client -connect 127.0.0.1:" + port);
  }

  /** Like {@link #run}, for a command that may fail. */
  private String attempt(String words) throws Exception {
    String script = "openssl " + words + " </dev/null || true";
    return Running.of(folder, "env", "-C", folder.toString(), "sh", "-c", script).output();
  }

  /** Runs openssl in the folder, and returns its output. */
  String run(String words) throws Exception {
    List<String> command = new ArrayList<>(List.of("env", "-C", folder.toString(), "openssl"));
    command.addAll(List.of(words.strip().split(" +", -1)));
    return Running.of(folder, command.toArray(String[]::new)).output();
  }

  /**
   * Returns a client's TLS with that certificate and the chain in its file; none if it is empty.
   */
  SSLContext client(String name) throws Exception {
    KeyStore own = KeyStore.getInstance("JKS");
    own.load(null, null);
    if (!name.isEmpty()) {
      var identity =
          PemFiles.identity(folder.resolve(name + ".pem"), folder.resolve(name + ".key"));
      own.setKeyEntry(
          "own", identity.key(), new char[0], identity.chain().toArray(Certificate[]::new));
    }
    own.setCertificateEntry(
        "server", PemFiles.certificates(folder.resolve("server.pem")).getFirst());
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(own, new char[0]);
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(own);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  /** Gives a daemon the broker's certificate, and a listener with {@code root} and its list. */
  Daemon serve(Daemon daemon, int port) {
    return daemon
        .with("BLIPMQ_TLS_CERTIFICATES", file("server.pem"))
        .with("BLIPMQ_TLS_KEYS", file("server.key"))
        .with("BLIPMQ_SERVER_LISTENERS", listener(port, "root.pem", "root.crl", "common_name"));
  }

  String listener(int port, String authority, String list, String login) {
    return "auto+tls://127.0.0.1:%d?client_ca=%s&client_crl=%s&certificate_login=%s"
        .formatted(port, file(authority), file(list), login);
  }
}
