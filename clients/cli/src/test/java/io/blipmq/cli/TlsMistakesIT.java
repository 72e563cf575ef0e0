package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.abort;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.HttpApi;
import io.blipmq.server.BlipServer;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Commands whose TLS options do not fit the broker name the cause and the option. */
final class TlsMistakesIT {
  private static final String PUB = "pub demo hello --connect-timeout=500ms";

  private static final Set<Integer> UNREACHABLE = Set.of(3);

  @TempDir private static Path folder;

  /** Makes ca.pem, and good.pem and expired.pem that it has signed. All are for 127.0.0.1. */
  @BeforeAll
  static void makeCertificates() throws Exception {
    String request = "req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";
    openssl(request + " -x509 -subj /CN=authority -keyout ca.key -out ca.pem");
    openssl(request + " -subj /CN=broker -keyout key.pem -out request");
    Files.writeString(folder.resolve("names"), "subjectAltName=IP:127.0.0.1");
    String sign = "x509 -req -in request -extfile names -CA ca.pem -CAkey ca.key -CAcreateserial";
    openssl(sign + " -days 2 -out good.pem");
    openssl(sign + " -days 0 -out expired.pem");
  }

  private static void openssl(String arguments) throws InterruptedException {
    var command = new ProcessBuilder(("openssl " + arguments).split(" ", -1));
    try {
      Process process = command.directory(folder.toFile()).redirectErrorStream(true).start();
      byte[] output = process.getInputStream().readAllBytes();
      assertThat(process.waitFor()).as(new String(output, StandardCharsets.UTF_8)).isZero();
    } catch (IOException e) {
      abort("needs openssl");
    }
  }

  @Test
  void plainAgainstAPortThatRequiresTls() throws Exception {
    try (BlipServer broker = start(requiring("good.pem"))) {
      expectRefusals(at(broker), Set.of(1), "without an answer", "add --tls");
    }
  }

  @Test
  void tlsAgainstAPlainPort() throws Exception {
    try (BlipServer broker = start(Map.of())) {
      expectRefusals(at(broker, "--tls"), UNREACHABLE, "a port without TLS", "leave out --tls");
    }
  }

  @Test
  void untrustedCertificate() throws Exception {
    try (BlipServer broker = start(requiring("good.pem"))) {
      expectRefusals(at(broker, "--tls"), UNREACHABLE, "does not trust", "--ca");
    }
  }

  /** The broker does not listen on ::1, whose refusal must not hide the answer of 127.0.0.1. */
  @Test
  void anotherNameInTheCertificate() throws Exception {
    try (BlipServer broker = start(requiring("good.pem"))) {
      List<String> options = List.of("--addr=localhost:" + broker.port(), trust());
      expectRefusals(options, UNREACHABLE, "certificate is for another name", "--addr");
    }
  }

  @Test
  void expiredCertificate() throws Exception {
    try (BlipServer broker = start(requiring("expired.pem"))) {
      expectRefusals(
          at(broker, trust()), UNREACHABLE, "certificate has expired", "tls.certificates");
    }
  }

  @Test
  void missingClientCertificate() throws Exception {
    Map<String, String> settings = requiring("good.pem");
    settings.put("tls.client_ca", file("ca.pem"));
    try (BlipServer broker = start(settings)) {
      expectRefusals(
          at(broker, trust()), Set.of(1, 3), "client certificate", "--cert and --cert-key");

      var right =
          at(broker, trust(), "--cert=" + file("good.pem"), "--cert-key=" + file("key.pem"));
      assertThat(Run.connecting(BlipMQ::connect).exit(arguments("stats", right))).isZero();
      assertThat(Run.connecting(BlipMQ::connect).exit(arguments("groups", right))).isZero();
    }
  }

  @Test
  void anAttemptThatRunsOutOfTimeDoesNotHideTheCause() {
    await()
        .untilAsserted(() -> {
          try (var server = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            Thread.startVirtualThread(() -> closeFirstConnection(server));
            var options = List.of("--tls", "--addr=127.0.0.1:" + server.getLocalPort());
            expectRefusal(arguments(PUB, options), UNREACHABLE, "a port without TLS", "timed out");
          }
        });
  }

  private static void closeFirstConnection(ServerSocket server) {
    try (Socket first = server.accept()) {
      first.shutdownOutput();
    } catch (IOException e) {
      // The command has ended.
    }
  }

  @Test
  void benchSaysThatItHasNoTls() throws Exception {
    try (BlipServer broker = start(requiring("good.pem"))) {
      Run run = Run.connecting(BlipMQ::connect);
      assertThat(run.exit("bench", "--tls", "--target=blip://127.0.0.1:" + broker.port()))
          .isEqualTo(3);
      assertThat(run.errText()).contains("ignores the TLS options", "a port that accepts plain");
    }
  }

  @Test
  void benchDoesNotBlameTlsIfTheBrokerStopsDuringTheRun() throws Exception {
    Run run = Run.connecting(BlipMQ::connect);
    CompletableFuture<Integer> exit;
    try (BlipServer broker = start(Map.of());
        BlipMQ client = BlipMQ.connect("127.0.0.1:" + broker.port())) {
      Consumer watcher = client.subscribe("#");
      String target = "--target=mqtt://127.0.0.1:" + broker.port();
      exit =
          CompletableFuture.supplyAsync(
              () -> run.exit("bench", target, "--rate=100", "--duration=1m"));
      watcher.receive();
    }
    assertThat(exit.get()).as(run.errText()).isEqualTo(3);
    assertThat(run.errText()).doesNotContain("TLS");
  }

  /** {@code cluster} asks the leader that a follower names, and sends it the API key. */
  @Test
  void anotherNodeOfAnEncryptedAddressIsNotAskedInPlain() throws Exception {
    try (BlipServer plain = start(Map.of())) {
      CommandLine line = Run.connecting(BlipMQ::connect).commandLine("cluster");
      line.parseArgs("--addr=blips://127.0.0.1:" + plain.port(), "cluster");
      HttpApi leader = line.<Blipmq>getCommand().api("127.0.0.1:" + plain.port());
      assertThatThrownBy(() -> leader.get(HttpApi.path("stats")))
          .isInstanceOf(BlipException.Disconnected.class)
          .hasMessageContaining("TLS");
    }
  }

  /**
   * Runs a command of each kind: the native protocol, and HTTP with and without a body.
   *
   * @param httpExits the exit codes over HTTP: 3 for a failure within the handshake, 1 after it
   */
  private void expectRefusals(
      List<String> options, Set<Integer> httpExits, String cause, String option) {
    for (String command : List.of("keys add d7 --publish=a", "explain", "groups", "top --once")) {
      expectRefusal(arguments(command, options), httpExits, cause, option);
    }
    // On a busy machine, the time can be up before the first answer.
    await().untilAsserted(() -> expectRefusal(arguments(PUB, options), UNREACHABLE, cause, option));
  }

  private static void expectRefusal(String[] arguments, Set<Integer> exits, String... words) {
    Run run = Run.connecting(BlipMQ::connect);
    int actual = run.exit(arguments);
    assertThat(actual).as("%s: %s", arguments[0], run.errText()).isIn(exits);
    assertThat(run.errText())
        .as(arguments[0])
        .startsWith(actual == 3 ? "{\"error\":\"disconnected\"" : "{\"error\":\"input/output\"")
        .contains(words)
        .doesNotContain("blipmq start", "no broker answers")
        .hasLineCount(1);
  }

  private static String[] arguments(String command, List<String> options) {
    List<String> all = new ArrayList<>(List.of(command.split(" ", -1)));
    all.addAll(options);
    all.add("--json");
    return all.toArray(String[]::new);
  }

  private static String file(String name) {
    return folder.resolve(name).toString();
  }

  private static String trust() {
    return "--ca=" + file("ca.pem");
  }

  private static List<String> at(BlipServer broker, String... options) {
    List<String> all = new ArrayList<>(List.of(options));
    all.add("--addr=127.0.0.1:" + broker.port());
    return all;
  }

  private static Map<String, String> requiring(String certificate) {
    return new HashMap<>(
        Map.of(
            "tls.certificates", file(certificate),
            "tls.keys", file("key.pem"),
            "tls.required", "true"));
  }

  private static BlipServer start(Map<String, String> tls) throws Exception {
    Map<String, String> settings = new HashMap<>(tls);
    settings.put("server.bind_addr", "127.0.0.1");
    settings.put("server.port", "0");
    settings.put("metrics.enabled", "false");
    settings.put("wal.enabled", "false");
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), settings));
  }
}
