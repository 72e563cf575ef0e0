package io.blipmq.server;

import static io.blipmq.server.OpenSsl.EC;
import static io.blipmq.server.OpenSsl.REFUSED;
import static io.blipmq.server.OpenSsl.RSA;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Certificates, cipher suites and server names, with OpenSSL as the device. */
final class TlsDevicesIT {
  private static final String CIPHERS = "BLIPMQ_TLS_CIPHERS";
  private static final String MODEM = "-tls1_2 -cipher ECDHE-RSA-AES128-SHA256";
  private static final String NO_NAMES = "-Djdk.tls.server.disableExtensions=server_name";
  private static final String VERIFIES = "-verify_return_error -CAfile root.pem ";

  @TempDir static Path files;
  private static OpenSsl openssl;

  @TempDir Path folder;

  @BeforeAll
  static void issueCertificates() throws Exception {
    openssl = new OpenSsl(files);
    assumeThat(openssl.isInstalled()).as("openssl is installed").isTrue();
    String names = "-addext subjectAltName=DNS:both.example,DNS:";
    // Let's Encrypt gives EC certificates this usage, for which the JDK ignores their names.
    String signs = "-addext keyUsage=digitalSignature ";
    openssl.issue("rsa", RSA, names + "rsa.example,DNS:*.rsa.example");
    openssl.issue("ec", EC, signs + names + "ec.example");
    openssl.issue("other.example", EC, signs);
    openssl.issue("root", EC, "");
    openssl.issue("middle", EC, "-CA root.pem -CAkey root.key");
    openssl.issue("leaf", EC, "-CA middle.pem -CAkey middle.key");
    openssl.concatenate("full.pem", "leaf.pem", "middle.pem");
    Files.copy(files.resolve("leaf.key"), files.resolve("full.key"));
  }

  private static Map<String, String> serving(String... certificates) {
    Map<String, String> environment = new HashMap<>();
    environment.put("PORT", "0");
    environment.put("BLIPMQ_METRICS_ENABLED", "false");
    environment.put("BLIPMQ_WAL_ENABLED", "false");
    environment.put("BLIPMQ_TLS_CERTIFICATES", paths(certificates, ".pem"));
    environment.put("BLIPMQ_TLS_KEYS", paths(certificates, ".key"));
    return environment;
  }

  private static String paths(String[] names, String ending) {
    return Stream.of(names)
        .map(name -> files.resolve(name + ending).toString())
        .collect(Collectors.joining(","));
  }

  private static BlipServer start(Map<String, String> environment) throws Exception {
    return BlipServer.start(ServerConfig.load(Optional.empty(), environment, Map.of()));
  }

  private static int port(ServerProcess server) throws Exception {
    String address = ServerProcess.value(server.event("started"), "listen");
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-tls1_2", "-tls1_3"})
  void theNameSelectsAmongCertificatesOfAnyKind(String version) throws Exception {
    try (BlipServer server = start(serving("ec", "rsa", "other.example"))) {
      int port = server.port();
      String asks = version + " -servername ";
      assertThat(openssl.connect(port, asks + "rsa.example")).isEqualTo("rsa");
      assertThat(openssl.connect(port, asks + "A.RSA.example")).isEqualTo("rsa");
      assertThat(openssl.connect(port, asks + "ec.example")).isEqualTo("ec");
      assertThat(openssl.connect(port, asks + "other.example")).isEqualTo("other.example");
      assertThat(
              openssl.connect(
                  port, asks + "ec.example -sigalgs RSA-PSS+SHA256:RSA+SHA256:ECDSA+SHA256"))
          .isEqualTo("ec");
    }
  }

  @Test
  void aClientWithoutAUsableMatchGetsTheUsualCertificate() throws Exception {
    try (BlipServer server = start(serving("rsa", "ec"))) {
      for (String options :
          new String[] {
            "-noservername",
            "-servername both.example",
            "-servername both.example -tls1_2",
            "-servername a.b.rsa.example",
            "-servername unknown.example -tls1_2",
            "-servername rsa.example -tls1_2 -cipher ECDHE-ECDSA-AES128-GCM-SHA256",
            "-servername rsa.example -tls1_2 -sigalgs ECDSA+SHA256",
            "-servername rsa.example -tls1_3 -sigalgs ECDSA+SHA256:RSA+SHA256"
          }) {
        assertThat(openssl.connect(server.port(), options)).as(options).isEqualTo("ec");
      }
      String onlyRsa = "-servername ec.example -tls1_2 -cipher ECDHE-RSA-AES128-GCM-SHA256";
      assertThat(openssl.connect(server.port(), onlyRsa)).isEqualTo("rsa");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"-tls1_2", "-tls1_3"})
  void anIpAddressAsServerNameGetsTheUsualCertificate(String version) throws Exception {
    openssl.issue("127.0.0.1", RSA, "");
    openssl.issue("listed", EC, "-addext subjectAltName=DNS:listed.example,IP:127.0.0.1");
    try (BlipServer server = start(serving("127.0.0.1", "listed"))) {
      assertThat(openssl.connect(server.port(), version + " -servername 127.0.0.1"))
          .isEqualTo("listed");
    }
  }

  @Test
  void aMatchOnACurveOrWithAPaddingThatTheClientLacksIsNotOffered() throws Exception {
    String signs = "-addext keyUsage=digitalSignature -CA root.pem -CAkey root.key";
    openssl.issue("p384.example", "ec -pkeyopt ec_paramgen_curve:P-384", signs);
    openssl.issue("pss.example", "rsa-pss -pkeyopt rsa_keygen_bits:2048", signs);
    try (BlipServer server = start(serving("ec", "p384.example", "pss.example"))) {
      int port = server.port();
      String curve = "-servername p384.example ";
      assertThat(openssl.connect(port, curve + "-tls1_2 -groups P-256")).isEqualTo("ec");
      assertThat(openssl.connect(port, curve + "-tls1_2")).isEqualTo("p384.example");
      assertThat(openssl.connect(port, curve + "-tls1_3 -groups P-256")).isEqualTo("p384.example");
      for (String version : new String[] {"-tls1_2", "-tls1_3"}) {
        String padding = "-servername pss.example " + version;
        String lacks = " -sigalgs ECDSA+SHA256:rsa_pss_rsae_sha256";
        assertThat(openssl.connect(port, padding + lacks)).as(version).isEqualTo("ec");
        assertThat(openssl.connect(port, padding)).as(version).isEqualTo("pss.example");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ECDHE-RSA-AES128-SHA256",
        "ECDHE-RSA-CHACHA20-POLY1305:ecdhe-rsa-aes128-sha256",
        "ECDHE-ECDSA-AES256-SHA,TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256"
      })
  void chosenSuitesReplaceThoseOfTheirVersionAndOutlastAReload(String suites) throws Exception {
    Map<String, String> environment = serving("rsa");
    environment.put(CIPHERS, suites);
    try (BlipServer server = start(environment)) {
      assertThat(openssl.connect(server.port(), MODEM)).isEqualTo("rsa");
      assertThat(openssl.connect(server.port(), "-tls1_3")).isEqualTo("rsa");
      assertThat(openssl.connect(server.port(), "-tls1_2 -cipher AESGCM")).isEqualTo(REFUSED);
      Files.setLastModifiedTime(files.resolve("rsa.pem"), FileTime.fromMillis(suites.length()));
      server.reload();
      assertThat(openssl.connect(server.port(), MODEM)).isEqualTo("rsa");
    }
  }

  @Test
  void aSuiteOfVersion13LeavesThoseOfVersion12() throws Exception {
    String chacha = "TLS_CHACHA20_POLY1305_SHA256";
    Map<String, String> environment = serving("rsa");
    environment.put(CIPHERS, chacha);
    try (BlipServer server = start(environment)) {
      String only = "-tls1_3 -ciphersuites ";
      assertThat(openssl.connect(server.port(), only + chacha)).isEqualTo("rsa");
      assertThat(openssl.connect(server.port(), only + "TLS_AES_128_GCM_SHA256"))
          .isEqualTo(REFUSED);
      assertThat(openssl.connect(server.port(), "-tls1_2")).isEqualTo("rsa");
      assertThat(openssl.connect(server.port(), MODEM)).isEqualTo(REFUSED);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "HIGH",
        "AES128-SHA",
        "TLS_RSA_WITH_AES_128_CBC_SHA",
        "TLS_EMPTY_RENEGOTIATION_INFO_SCSV"
      })
  void anUnknownOrBannedSuiteStopsTheStart(String suite) {
    Map<String, String> environment = serving("rsa");
    environment.put(CIPHERS, "ECDHE-RSA-AES128-SHA256," + suite);
    assertThatThrownBy(() -> start(environment))
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll(CIPHERS, '"' + suite + '"', "ECDHE-RSA-AES256-GCM-SHA384");
  }

  @Test
  void suitesThatFitNoCertificateStopTheStart() {
    Map<String, String> environment = serving("ec");
    environment.put(CIPHERS, "ECDHE-RSA-AES128-SHA256");
    assertThatThrownBy(() -> start(environment))
        .isInstanceOf(StartFailedException.class)
        .hasMessageContaining("no TLS 1.2 suite in tls.ciphers fits an EC key");
  }

  @Test
  void theLogNamesTheRemedyOfAFailedHandshake() throws Exception {
    try (ServerProcess server = ServerProcess.start(folder, serving("leaf", "rsa"))) {
      int port = port(server);
      assertThat(openssl.connect(port, MODEM)).isEqualTo(REFUSED);
      assertThat(server.line("tls-failed")).contains("no cipher suites in common", "tls.ciphers");

      for (String version : new String[] {"-tls1_2", "-tls1_3"}) {
        assertThat(openssl.connect(port, VERIFIES + version)).isEqualTo(REFUSED);
        assertThat(server.line("tls-failed")).contains("unknown_ca", "fullchain.pem");
      }
      assertThat(openssl.connect(port, VERIFIES + "-servername rsa.example")).isEqualTo(REFUSED);
      assertThat(server.line("tls-failed")).contains("unknown_ca").doesNotContain("chain");

      assertThat(openssl.connect(port, "-servername mqtt_broker")).isEqualTo(REFUSED);
      assertThat(server.line("tls-failed")).contains(NO_NAMES).endsWith("sent: mqtt_broker\"");
      assertThat(openssl.connect(port, "-servername", "a\"\nb\033 {}")).isEqualTo(REFUSED);
      assertThat(server.line("tls-failed"))
          .contains("sent: a\\\"")
          .endsWith(" {}\"")
          .doesNotContain("\033");
    }
  }

  @Test
  void theDaemonIgnoresServerNamesIfItHasOneCertificate() throws Exception {
    Map<String, String> environment = serving("full");
    // Resolving suites uses the JDK's TLS before the daemon starts.
    environment.put(CIPHERS, "ECDHE-ECDSA-AES128-SHA256");
    try (ServerProcess server = ServerProcess.start(folder, environment)) {
      int port = port(server);
      assertThat(openssl.connect(port, VERIFIES + "-servername mqtt_broker")).isEqualTo("leaf");
      assertThat(openssl.connect(port, "-verify_return_error -CAfile ec.pem")).isEqualTo(REFUSED);
      assertThat(server.line("tls-failed")).contains("unknown_ca").doesNotContain("chain");
    }
  }

  @Test
  @Tag("slow")
  void theOptionInTheLogAdmitsAnyServerName() throws Exception {
    Map<String, String> environment = serving("ec", "rsa");
    environment.put("JAVA_TOOL_OPTIONS", NO_NAMES);
    try (ServerProcess server = ServerProcess.start(folder, environment)) {
      int port = port(server);
      assertThat(openssl.connect(port, "-servername mqtt_broker")).isEqualTo("ec");
      assertThat(openssl.connect(port, "-servername rsa.example")).isEqualTo("ec");
    }
  }

  @Test
  @Tag("slow")
  void aCrowdOfRefusedNamesWritesFewLines() throws Exception {
    int clients = 60;
    try (ServerProcess server = ServerProcess.start(folder, serving("ec", "rsa"))) {
      int port = port(server);
      for (int i = 0; i < clients; i++) {
        openssl.connect(port, "-servername " + "_".repeat(250) + i);
      }
      server.signal("TERM");
      int lines = 0;
      for (String line = server.line(""); !line.contains("event=stopped"); line = server.line("")) {
        lines += line.contains("tls-failed") ? 1 : 0;
        assertThat(line).hasSizeLessThan(700);
      }
      assertThat(lines).isBetween(20, clients - 1);
    }
  }
}
