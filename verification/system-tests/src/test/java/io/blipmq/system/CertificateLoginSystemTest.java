package io.blipmq.system;

import static io.blipmq.system.Authorities.EC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.TlsOptions;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.testkit.daemon.Ports;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A listener whose clients log in with their certificates, beside a main port with a key. */
final class CertificateLoginSystemTest {
  private static final String KEY = "the-operator's-key";
  private static final String PUBLISH = "POST /api/v1/topics/fleet%2Fd1%2Ft/messages";

  @TempDir static Path folder;
  private static Authorities files;
  private static Daemon daemon;
  private static int port;

  @BeforeAll
  static void start() throws Exception {
    files = Authorities.in(folder);
    files.device("d1");
    files.revoke("root.crl", "root", "");
    port = Ports.reserve();
    daemon =
        files
            .serve(Daemon.in(folder), port)
            .with("BLIPMQ_AUTH_KEYS", "name=admin;key=" + KEY + ";publish=#;subscribe=#;manage")
            .with("BLIPMQ_AUTH_CERTIFICATE_PUBLISH", "fleet/%u/#")
            .with("BLIPMQ_AUTH_CERTIFICATE_SUBSCRIBE", "fleet/%u/#")
            .with("BLIPMQ_AUTH_CERTIFICATE_ADD_SENDER", "true")
            .with("BLIPMQ_HTTP_ALLOWED_ORIGINS", "*,https://own.example")
            .start();
  }

  @AfterAll
  static void stop() {
    if (daemon != null) {
      daemon.close();
    }
  }

  private static TlsPeer peer(String name) throws Exception {
    return TlsPeer.to(port, files.client(name));
  }

  private static boolean admits(String name) throws Exception {
    try (TlsPeer device = peer(name)) {
      return device.connect(name);
    }
  }

  private static String status(String name, String request, String... headers) throws Exception {
    try (TlsPeer client = peer(name)) {
      String more = String.join("", List.of(headers).stream().map(one -> one + "\r\n").toList());
      return client.say(
              request + " HTTP/1.1\r\nHost: mq.example\r\n" + more + "Content-Length: 0\r\n\r\n")
          .split(" ", 3)[1];
    }
  }

  private static String askAsOperator(String path) throws Exception {
    var connection =
        URI.create("http://127.0.0.1:" + daemon.port() + path).toURL().openConnection();
    connection.setRequestProperty("Authorization", "Bearer " + KEY);
    try (var in = connection.getInputStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static void awaitLog(String text) {
    await(text).atMost(Duration.ofSeconds(30)).until(() -> daemon.output().contains(text));
  }

  @Test
  void theNameIsTheUserWhateverConnectSays() throws Exception {
    try (TlsPeer device = peer("d1")) {
      assertThat(device.connect("c", "d2", KEY)).isTrue();
      assertThat(device.publish("fleet/d1/t")).isTrue();
      assertThat(device.publish("fleet/d2/t")).isFalse();
      assertThat(askAsOperator("/api/v1/connections")).contains("\"cert:d1\"");
      awaitLog("protocol=mqtt principal=cert:d1");
    }
  }

  @Test
  void aCertificateIsNamedAsTheSenderUntilItIsBanned() throws Exception {
    files.device("d7");
    try (TlsPeer device = peer("d7");
        BlipMQ operator =
            BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + daemon.port()).withApiKey(KEY))) {
      assertThat(device.connect("d7")).isTrue();
      assertThat(device.publish("fleet/d7/t")).isTrue();
      assertThat(askAsOperator("/api/v1/topics/fleet%2Fd7%2Ft/messages?from=earliest"))
          .contains("\"blip-sender\":\"cert:d7\"");
      operator.admin().bans().add("cert:d7", "");
      awaitLog("reason=banned");
    }
    assertThat(admits("d7")).isFalse();
    assertThat(status("d7", PUBLISH.replace("d1", "d7"))).isEqualTo("403");
    try (TlsPeer redis = peer("d7")) {
      assertThat(redis.say("*1\r\n$4\r\nPING\r\n")).contains("cert:d7 is banned");
    }
  }

  @Test
  void holdsOnEveryProtocol() throws Exception {
    assertThat(status("d1", PUBLISH)).startsWith("20");
    assertThat(status("d1", PUBLISH.replace("d1", "d2"))).isEqualTo("403");
    try (TlsPeer redis = peer("d1")) {
      String push = "*3\r\n$5\r\nRPUSH\r\n$10\r\nfleet/%s/l\r\n$1\r\nx\r\n";
      assertThat(redis.say(push.formatted("d1"))).isEqualTo(":1");
      assertThat(redis.say(push.formatted("d2"))).startsWith("-NOPERM cert:d1");
    }
    try (TlsPeer lines = peer("d1")) {
      String send =
          "{\"command\":\"send\",\"topic\":\"fleet/%s/t\",\"msg\":\"x\",\"delivery\":\"all\"}\n";
      assertThat(lines.say(send.formatted("d1"))).contains("true");
      assertThat(lines.say(send.formatted("d2"))).contains("not permitted");
    }
    TlsOptions tls =
        TlsOptions.defaults()
            .withTrust(folder.resolve("server.pem"))
            .withCertificate(folder.resolve("d1.pem"), folder.resolve("d1.key"));
    try (BlipMQ java = BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + port).withTls(tls))) {
      java.topic("fleet/d1/t").publish("x");
      assertThatThrownBy(() -> java.topic("fleet/d2/t").publish("x"))
          .isInstanceOf(BlipException.NotPermitted.class);
    }
  }

  @Test
  @Tag("slow")
  void worksForTheCommandLineAndABridge(@TempDir Path edge) throws Exception {
    files.device("house");
    String bridges =
        String.join(
            ",",
            List.of("blips", "mqtts").stream()
                .map(scheme ->
                    "name=%s;url=%s://127.0.0.1:%d;out=fleet/house/%1$s;tls_ca=%s;tls_certificate=%s;tls_key=%s"
                        .formatted(
                            scheme,
                            scheme,
                            port,
                            files.file("server.pem"),
                            files.file("house.pem"),
                            files.file("house.key")))
                .toList());
    try (Daemon gateway = Daemon.in(edge).with("BLIPMQ_CONNECTORS_BRIDGES", bridges).start();
        BlipMQ local = gateway.client()) {
      for (String scheme : List.of("blips", "mqtts")) {
        local.topic("fleet/house/" + scheme).publish("over " + scheme);
        Path own = Files.createDirectory(edge.resolve(scheme));
        String command =
            "sub fleet/house/%s --from earliest --count 1 --addr blips://127.0.0.1:%d --ca %s --cert %s --cert-key %s"
                .formatted(
                    scheme,
                    port,
                    files.file("server.pem"),
                    files.file("house.pem"),
                    files.file("house.key"));
        try (Daemon reader = Daemon.in(own).running(command.split(" ", -1)).launch()) {
          assertThat(reader.exitCode()).as(reader.errors()).isZero();
          assertThat(reader.output()).contains("over " + scheme);
        }
      }
    }
  }

  @Test
  void aNameGainsNothingOfAKey() throws Exception {
    files.device("admin");
    files.device("anyone");
    for (String name : List.of("admin", "anyone")) {
      assertThat(status(name, "GET /api/v1/keys")).isEqualTo("403");
      assertThat(status(name, PUBLISH)).isEqualTo("403");
    }
    assertThat(status("d1", "GET /api/v1/keys", "Authorization: Bearer " + KEY)).isEqualTo("403");
  }

  @Test
  void aCertificateGetsNoCredentialThatWouldOutliveIt() throws Exception {
    assertThat(status("d1", "POST /console/login")).isEqualTo("403");
    assertThat(status("d1", "POST /api/v1/tokens")).isEqualTo("403");
  }

  @Test
  void foreignPagesAreRefusedThoughEveryOriginMayUseAKey() throws Exception {
    String foreign = "Origin: https://foreign.example";
    String upgrade =
        "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Protocol: mqtt\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==";
    String link =
        "Sec-Fetch-Site: cross-site\r\nSec-Fetch-Mode: navigate\r\nSec-Fetch-Dest: document";
    assertThat(status("d1", PUBLISH, foreign)).isEqualTo("403");
    assertThat(status("d1", "GET /mqtt", upgrade, foreign)).isEqualTo("403");
    assertThat(status("d1", "GET /api/v1/events?topics=fleet/d1/t", link)).isEqualTo("403");
    assertThat(status("d1", "GET /api/v1/events?topics=fleet/d1/t")).isEqualTo("200");
    assertThat(status("d1", "GET /mqtt", upgrade, "Origin: https://own.example")).isEqualTo("101");
  }

  @Test
  void theMainPortTakesNoCertificateAsALogin() throws Exception {
    try (TlsPeer device = TlsPeer.to(daemon.port(), files.client("d1"))) {
      assertThat(device.connect("c", "d1", "")).isFalse();
    }
    try (TlsPeer backend = TlsPeer.to(daemon.port(), files.client(""))) {
      assertThat(backend.connect("backend", "", KEY)).isTrue();
    }
    assertThat(admits("")).isFalse();
  }

  @Test
  void theDevicesAuthorityMayNotVouchForNodes() throws Exception {
    files.join("copy.pem", "root.pem");
    Map<String, String> options =
        Map.of(
            "server.listeners", files.listener(0, "root.pem", "root.crl", "subject"),
            "cluster.tls_ca", files.file("copy.pem"));
    assertThatThrownBy(() -> ServerConfig.load(Optional.empty(), Map.of(), options))
        .hasMessageContaining("client_ca and cluster.tls_ca share an authority");
  }

  @Test
  void logsOneLineWithTheCauseOfEachRefusal(@TempDir Path other) throws Exception {
    Authorities.in(other).device("forged");
    Files.copy(other.resolve("forged.pem"), folder.resolve("forged.pem"));
    Files.copy(other.resolve("forged.key"), folder.resolve("forged.key"));
    files.expired("old", "root");
    files.device("nameless", "root", EC, "O=nameless");
    files.device("web", "root", EC + " -addext extendedKeyUsage=serverAuth", "CN=web");
    List<String> causes =
        List.of(
            "unknown authority CN=root; subject CN=forged",
            "expired at 2021-01-01T00:00:00Z; subject CN=old",
            "no name, because it has 0 common names; subject O=nameless",
            "TLS client authentication; subject CN=web");
    for (String cause : causes) {
      String name = cause.substring(cause.lastIndexOf('=') + 1);
      assertThat(admits(name)).as(name).isFalse();
      awaitLog(cause);
      assertThat(daemon.output().lines()).filteredOn(line -> line.contains("=" + name)).hasSize(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"TLSv1.3", "TLSv1.2"})
  void aRevokedDeviceIsClosedAndCannotResumeItsSession(String version) throws Exception {
    String name = "lost-" + version;
    files.device(name);
    SSLContext context = files.client(name);
    long created;
    try (TlsPeer first = TlsPeer.to(port, context, version)) {
      assertThat(first.connect(name)).isTrue();
      created = first.socket().getSession().getCreationTime();
    }
    try (TlsPeer resumed = TlsPeer.to(port, context, version);
        TlsPeer bystander = peer("d1")) {
      assertThat(resumed.connect(name) && bystander.connect("bystander")).isTrue();
      assertThat(resumed.socket().getSession().getCreationTime()).isEqualTo(created);
      assertThat(resumed.publish("fleet/" + name + "/t")).isTrue();

      files.revoke("root.crl", "root", "", name);
      try (TlsPeer again = TlsPeer.to(port, context, version)) {
        assertThat(again.connect("again")).isFalse();
      }
      resumed.awaitEnd();
      assertThat(bystander.publish("fleet/d1/t")).isTrue();
    }
    awaitLog("reason=key-revoked detail=\"certificate refused: revoked; subject CN=" + name);
    awaitLog("reason=tls-failed detail=\"certificate refused: revoked; subject CN=" + name);
  }

  @Test
  void anOutdatedListStaysInForceAndAnInvalidOneChangesNothing(@TempDir Path other)
      throws Exception {
    files.device("stolen");
    try (TlsPeer device = peer("stolen")) {
      assertThat(device.connect("stolen")).isTrue();
      String dates = "-crl_lastupdate 200101000000Z -crl_nextupdate 200201000000Z";
      files.revoke("root.crl", "root", dates, "stolen");
      device.awaitEnd();
    }
    assertThat(askAsOperator("/api/v1/explain")).contains("revocation-list-outdated");

    Authorities.in(other).revoke("root.crl", "root", "");
    for (Path invalid : List.of(other.resolve("root.crl"), other.resolve("root.pem"))) {
      files.join("root.crl", invalid.toString());
      assertThat(admits("stolen")).isFalse();
      assertThat(admits("d1")).isTrue();
    }
    awaitLog("no certificate in client_ca has signed the list of CN=root");
    awaitLog("holds no revocation list");
  }
}
