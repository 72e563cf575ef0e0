package io.blipmq.system;

import static io.blipmq.system.Authorities.EC;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.testkit.daemon.Ports;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * How the trust in certificates begins and ends, on the leader and through a follower. Each test
 * has a listener of its own, whose files are {@code NAME.ca} and {@code NAME.crl}.
 */
@Tag("slow")
@Timeout(300)
final class CertificateTrustSystemTest {
  private static final String KEY = "the-operator's-key";
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final List<String> LISTENERS =
      List.of(
          "revoking", "expiring", "removing", "failing", "parts", "limited", "names", "delaying");
  private static final Map<String, Integer> PORTS = new HashMap<>();

  @TempDir static Path folder;
  private static Authorities files;
  private static RunningCluster cluster;
  private static List<String> nodes;

  @BeforeAll
  @Timeout(300)
  static void start() throws Exception {
    files = Authorities.in(folder);
    files.device("good");
    files.authority("other", "");
    files.device("former", "other", EC, "CN=former");
    files.revoke("other.crl", "other", "");
    files.revoke("yesterday.crl", "root", "-crl_lastupdate 200101000000Z");
    for (String name : LISTENERS) {
      files.join(name + ".ca", "root.pem", "other.pem");
      files.join(name + ".crl", "yesterday.crl", "other.crl");
    }
    files.revoke("parts.crl", "root", "-crlexts part1");
    files.device("press", "root", EC, "O=Works", "+serialNumber=7", "CN=press", "name=Easy");
    Files.writeString(
        folder.resolve("acl"),
        "pattern write wills/#\nuser %s\ntopic write press\n"
            .formatted(
                files
                    .run("x509 -in press.pem -noout -subject -nameopt RFC2253")
                    .strip()
                    .replace("subject=", "")));
    cluster = new RunningCluster(folder, 2).withSteadyLeader();
    for (String node : cluster.names()) {
      files
          .serve(cluster.node(node), 0)
          .with(
              "BLIPMQ_SERVER_LISTENERS",
              LISTENERS.stream().map(name -> listener(node, name)).collect(Collectors.joining(",")))
          .with("BLIPMQ_ALLOWED_API_KEYS", KEY)
          .with("BLIPMQ_AUTH_ACL_FILE", files.file("acl"))
          .with("BLIPMQ_CLUSTER_SECRET", "the-secret-that-both-nodes-prove-to-each-other");
    }
    nodes = List.of(cluster.start().leader(), cluster.follower());
  }

  private static String listener(String node, String name) {
    PORTS.put(node + name, Ports.reserve());
    return files.listener(PORTS.get(node + name), name + ".ca", name + ".crl", "subject");
  }

  @AfterAll
  static void stop() {
    if (cluster != null) {
      cluster.close();
    }
  }

  private static TlsPeer peer(String node, String listener, String device) throws Exception {
    return TlsPeer.to(PORTS.get(node + listener), files.client(device));
  }

  private static void assertAdmitted(boolean expected, String listener, String name)
      throws Exception {
    for (String node : nodes) {
      try (TlsPeer device = peer(node, listener, name)) {
        assertThat(device.connect(name)).as("%s on %s", name, node).isEqualTo(expected);
      }
    }
  }

  private static String get(int port, String path) throws Exception {
    return send("GET", port, path);
  }

  private static String send(String method, int port, String path) throws Exception {
    var connection =
        (HttpURLConnection) URI.create("http://127.0.0.1:" + port + path).toURL().openConnection();
    connection.setRequestMethod(method);
    connection.setRequestProperty("Authorization", "Bearer " + KEY);
    try (var in = connection.getInputStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  private static String askLeader(String path) throws Exception {
    return get(cluster.node(nodes.getFirst()).port(), "/api/v1/" + path);
  }

  private static void awaitHealth(boolean named, String text) {
    for (String node : nodes) {
      await(text + " on " + node)
          .atMost(LONG)
          .until(
              () -> get(cluster.node(node).httpPort(), "/healthz"),
              body ->
                  named ? body.contains(text) && body.contains("degraded") : !body.contains(text));
    }
  }

  /** Waits for the end of the device, and then for the will of another one that just vanishes. */
  private static void assertEndsWithoutWill(TlsPeer device, String node, String clientId)
      throws Exception {
    device.awaitEnd();
    await().atMost(LONG).until(() -> !askLeader("connections").contains(clientId));
    try (TlsPeer control = peer(node, "names", "good")) {
      assertThat(control.connectWithWill("control", "wills/after-" + clientId)).isTrue();
    }
    String wills =
        await()
            .atMost(LONG)
            .until(() -> askLeader("retained"), all -> all.contains("wills/after-" + clientId));
    assertThat(wills).doesNotContain("wills/" + clientId);
  }

  @Test
  void aRevokedDeviceLeavesNoWillAndAnOlderListDoesNotReadmitIt() throws Exception {
    files.device("stolen");
    try (TlsPeer direct = peer(nodes.getFirst(), "revoking", "stolen");
        TlsPeer relayed = peer(nodes.getLast(), "revoking", "stolen")) {
      assertThat(direct.connectWithWill("thief-1", "wills/thief-1")).isTrue();
      assertThat(relayed.connectWithWill("thief-2", "wills/thief-2")).isTrue();
      files.revoke("today.crl", "root", "", "stolen");
      files.join("revoking.crl", "today.crl");
      assertEndsWithoutWill(direct, nodes.getFirst(), "thief-1");
      assertEndsWithoutWill(relayed, nodes.getLast(), "thief-2");
    }
    // A file without the authority's list does not make the broker forget it either.
    for (String list : List.of("other.crl", "yesterday.crl")) {
      files.join("revoking.crl", list);
      assertAdmitted(false, "revoking", "stolen");
    }
    assertAdmitted(true, "revoking", "good");
    awaitHealth(true, "revoking.crl: the list of CN=root is older");
    files.join("revoking.crl", "today.crl");
    awaitHealth(false, "revoking.crl");
  }

  @Test
  void aDelayedWillEndsWithItsCertificateOrItsAuthority() throws Exception {
    files.device("sold");
    files.authority("retired", "");
    files.device("orphan", "retired", EC, "CN=orphan");
    files.revoke("retired.crl", "retired", "");
    files.join("delaying.ca", "root.pem", "retired.pem");
    files.join("delaying.crl", "yesterday.crl", "retired.crl");
    List<String> clients = new ArrayList<>();
    for (String name : List.of("sold", "orphan", "good")) {
      for (String node : nodes) {
        clients.add("late-" + name + "-" + node);
        try (TlsPeer device = peer(node, "delaying", name)) {
          assertThat(device.connectWithDelayedWill(clients.getLast(), "wills/" + clients.getLast()))
              .isTrue();
        }
      }
    }
    await().atMost(LONG).until(() -> !askLeader("connections").contains("late-"));
    files.revoke("delaying.crl", "root", "", "sold");
    files.join("delaying.ca", "root.pem");
    assertAdmitted(false, "delaying", "sold");
    assertAdmitted(false, "delaying", "orphan");

    for (String client : clients) {
      // The delay ends with the session.
      send("DELETE", cluster.node(nodes.getFirst()).port(), "/api/v1/sessions/" + client);
    }
    String wills =
        await()
            .atMost(LONG)
            .until(
                () -> askLeader("retained"),
                all -> nodes.stream().allMatch(node -> all.contains("wills/late-good-" + node)));
    assertThat(wills).doesNotContain("late-sold", "late-orphan");
  }

  @Test
  void aConnectionEndsWithItsCertificate() throws Exception {
    for (String node : nodes) {
      String name = "brief-" + node;
      // On a busy machine, the certificate may expire before it is used.
      boolean connected = false;
      for (int seconds = 3; !connected; seconds *= 2) {
        Instant end = Instant.now().plusSeconds(seconds);
        files.expiring(name, "root", end);
        try (TlsPeer device = peer(node, "expiring", name)) {
          connected = device.connectWithWill(name, "wills/" + name);
          if (connected) {
            assertEndsWithoutWill(device, node, name);
          }
          assertThat(Instant.now()).isAfter(end.minusSeconds(1));
        }
      }
    }
  }

  @Test
  void aRemovedAuthorityIsOutThoughItsListStays() throws Exception {
    try (TlsPeer relayed = peer(nodes.getLast(), "removing", "former")) {
      assertThat(relayed.connectWithWill("withdrawn", "wills/withdrawn")).isTrue();
      files.join("removing.ca", "root.pem");
      assertEndsWithoutWill(relayed, nodes.getLast(), "withdrawn");
    }
    assertAdmitted(false, "removing", "former");
    files.device("later");
    files.revoke("later.crl", "root", "", "later");
    files.join("removing.crl", "other.crl", "later.crl");
    assertAdmitted(false, "removing", "later");
    assertAdmitted(true, "removing", "good");
    awaitHealth(false, "removing.c");
  }

  @Test
  void anInvalidFileIsAFindingAndDoesNotHoldBackTheOtherOne() throws Exception {
    files.join("failing.crl", "root.pem");
    files.join("failing.ca", "root.pem");
    assertAdmitted(false, "failing", "former");
    awaitHealth(true, "failing.crl: holds no revocation list");
    assertThat(askLeader("explain")).contains("tls-reload-failed");

    files.device("meanwhile");
    files.join("failing.ca", "yesterday.crl");
    awaitHealth(true, "failing.ca: holds no certificate");
    files.revoke("failing.crl", "root", "", "meanwhile");
    assertAdmitted(false, "failing", "meanwhile");
    assertAdmitted(true, "failing", "good");
    files.join("failing.ca", "root.pem");
    awaitHealth(false, "failing.c");
  }

  @Test
  void aPartOfAListAdmitsOnlyItsOwnDevices() throws Exception {
    for (String part : List.of("1", "2")) {
      String point = " -addext crlDistributionPoints=URI:http://lists.example/" + part;
      files.device("of" + part, "root", EC + point, "CN=of" + part);
      assertAdmitted(part.equals("1"), "parts", "of" + part);
    }
  }

  @Test
  void anAuthorityVouchesOnlyForItsOwnNames() throws Exception {
    files.certificate(
        "site", "", "basicConstraints=CA:TRUE", "nameConstraints=permitted;DNS:site.example");
    files.device("inside", "site", EC, "CN=d.site.example");
    files.device("outside", "site", EC, "CN=d.other.example");
    files.join("limited.ca", "site.pem");
    files.revoke("limited.crl", "site", "");
    assertAdmitted(true, "limited", "inside");
    assertAdmitted(false, "limited", "outside");
  }

  @Test
  void aRuleFindsASubjectAsOpensslPrintsIt() throws Exception {
    for (String node : nodes) {
      try (TlsPeer press = peer(node, "names", "press");
          TlsPeer other = peer(node, "names", "good")) {
        assertThat(press.connect("press") && other.connect("not-the-press")).isTrue();
        assertThat(press.publish("press")).isTrue();
        assertThat(other.publish("press")).isFalse();
      }
    }
  }

  @Test
  void theHandshakeNamesNobody() throws Exception {
    for (String node : nodes) {
      assertThat(files.handshake(PORTS.get(node + "names")))
          .contains("No client certificate CA names sent");
    }
  }

  @Test
  void theBrokersOwnAuthorityIsDemandedInTheSameWay(@TempDir Path own) throws Exception {
    files.join("common.ca", "root.pem", "other.pem");
    int detecting = Ports.reserve();
    try (Daemon daemon =
            files
                .serve(Daemon.in(own), 0)
                .with("BLIPMQ_SERVER_LISTENERS", "auto://127.0.0.1:" + detecting)
                .with("BLIPMQ_TLS_CLIENT_CA", files.file("common.ca"))
                .start();
        TlsPeer main = TlsPeer.to(daemon.port(), files.client("former"));
        TlsPeer beside = TlsPeer.to(detecting, files.client("former"));
        var plain = new Socket(InetAddress.getLoopbackAddress(), daemon.port())) {
      plain.getOutputStream().write("*1\r\n$4\r\nPING\r\n".getBytes(StandardCharsets.UTF_8));
      assertThat(plain.getInputStream().read()).isNotEqualTo('+');
      assertThat(files.handshake(daemon.port())).contains("No client certificate CA names sent");
      assertThat(main.connect("main") && beside.connect("beside")).isTrue();
      files.join("common.ca", "root.pem");
      main.awaitEnd();
      beside.awaitEnd();
    }
  }
}
