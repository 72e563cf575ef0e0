package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The daemon as a process: signals, exit codes, what it prints where. */
final class ServerProcessIT {
  private static final Map<String, String> ANY_PORTS = Map.of("PORT", "0", "METRICS_PORT", "0");

  @TempDir Path folder;

  @ParameterizedTest
  @ValueSource(strings = {"TERM", "INT"})
  @Tag("slow")
  void endsInOrderOnASignal(String signal) throws Exception {
    assumeThat(ignored())
        .as("signals that the server would inherit as ignored")
        .doesNotContain(signal);
    try (ServerProcess server = ServerProcess.start(folder, ANY_PORTS)) {
      String started = server.event("started");
      if (!ignored().contains("HUP")) {
        server.signal("HUP");
        assertThat(server.event("reloaded")).endsWith("users=0");
      }
      server.signal(signal);

      assertThat(server.event("signal")).contains("name=SIG" + signal);
      assertThat(server.event("stopped")).contains("settled=true");
      assertThat(server.exitCode()).isZero();
      assertThat(server.errors()).isEmpty();
      assertThat(ServerProcess.value(started, "journal"))
          .isEqualTo(folder.toRealPath().resolve("blipmq.wal").toString());
      assertThat(started).contains("fsync=always", "keys=open", "recovered_messages=0");
    }
  }

  /** Signals that this process was started with as ignored: a shell does that to its jobs. */
  private static List<String> ignored() throws IOException {
    Path status = Path.of("/proc/self/status");
    if (!Files.exists(status)) {
      return List.of();
    }
    Map<String, Integer> numbers = Map.of("HUP", 1, "INT", 2, "TERM", 15);
    String line =
        Files.readAllLines(status).stream()
            .filter(one -> one.startsWith("SigIgn:"))
            .findFirst()
            .orElse("SigIgn: 0");
    long mask = Long.parseUnsignedLong(line.substring(line.indexOf(':') + 1).strip(), 16);
    return numbers.entrySet().stream()
        .filter(signal -> (mask >> (signal.getValue() - 1) & 1) == 1)
        .map(Map.Entry::getKey)
        .toList();
  }

  @Test
  @Tag("slow")
  void endsAtOnceOnASecondSignal() throws Exception {
    Path file =
        Files.writeString(folder.resolve("a.toml"), "[server]\nshutdown_timeout_ms = 3600000");
    try (ServerProcess server = ServerProcess.start(folder, ANY_PORTS, file.toString())) {
      int port = port(server.event("started"), "listen=");
      try (RawClient client = RawClient.greeted(port)) {
        long subscription = client.subscribe("demo");
        client.publish("demo", 1, new byte[1]);
        client.ping();
        client.poll(subscription);
        server.signal("TERM");
        assertThat(server.event("stopping")).contains("in_flight=1");
        server.signal("TERM");

        assertThat(server.exitCode()).isEqualTo(143);
      }
    }
  }

  @Test
  @Tag("slow")
  void endsOnTheFirstSignalWhileItStarts() throws Exception {
    Path certificate = folder.resolve("certificate");
    assertThat(new ProcessBuilder("mkfifo", certificate.toString()).start().waitFor()).isZero();
    Map<String, String> environment = new HashMap<>(ANY_PORTS);
    environment.put("BLIPMQ_TLS_CERTIFICATES", certificate.toString());
    environment.put("BLIPMQ_TLS_KEYS", certificate.toString());
    // The start waits for the certificate, and this for the start to read it.
    try (ServerProcess server = ServerProcess.start(folder, environment);
        OutputStream _ = Files.newOutputStream(certificate)) {
      server.signal("TERM");

      assertThat(server.exitCode()).isEqualTo(143);
    }
  }

  @Test
  @Tag("slow")
  void saysWhetherTheJournalIsNewAndWhatToTryFirst() throws Exception {
    String journal = folder.toRealPath().resolve("blipmq.wal").toString();
    try (ServerProcess server = ServerProcess.start(folder, ANY_PORTS)) {
      assertThat(server.line("journal")).contains("Created a new journal in " + journal);
      String started = server.event("started");
      assertThat(started).containsPattern(" tzdb=20\\d\\d[a-z] ");
      int port = port(started, "listen=");
      assertThat(server.line("console")).endsWith(" http://localhost:" + port + "/console/");
      assertThat(server.line(" sub ")).endsWith("blipmq sub demo --addr localhost:" + port);
      try (RawClient client = RawClient.greeted(port)) {
        client.publish("demo", 1, new byte[1]);
        client.ping();
      }
      server.signal("TERM");
      assertThat(server.exitCode()).isZero();
    }
    try (ServerProcess server = ServerProcess.start(folder, ANY_PORTS)) {
      assertThat(server.line("journal"))
          .contains("Opened the existing journal in " + journal + ": 1 topic.");
    }
  }

  @Test
  void logsWhoConnectsAndWhoLeaves() throws Exception {
    try (ServerProcess server = ServerProcess.start(folder, ANY_PORTS)) {
      RawClient.greeted(port(server.event("started"), "listen=")).close();

      assertThat(server.event("connected"))
          .contains(" peer=127.0.0.1:", " protocol=native principal=anyone");
      assertThat(server.event("disconnected")).contains(" protocol=native ", " seconds=");
    }
  }

  @Test
  void aClientsNameAddsNothingToTheLog() throws Exception {
    byte[] name = "x\" principal=boss".getBytes(StandardCharsets.US_ASCII);
    byte[] start = {0x10, (byte) (12 + name.length), 0, 4, 'M', 'Q', 'T', 'T', 4, 2, 0, 60, 0};
    try (ServerProcess server = ServerProcess.start(folder, ANY_PORTS);
        Socket client =
            new Socket(
                InetAddress.getLoopbackAddress(), port(server.event("started"), "listen="))) {
      client.getOutputStream().write(start);
      client.getOutputStream().write(name.length);
      client.getOutputStream().write(name);

      assertThat(server.event("connected"))
          .endsWith(" principal=anyone client=\"x\\\" principal=boss\"");
    }
  }

  @Test
  @Tag("slow")
  void logsThePortOfEachListener() throws Exception {
    Map<String, String> environment = new HashMap<>(ANY_PORTS);
    environment.put("BLIPMQ_SERVER_LISTENERS", "native://127.0.0.1:0,mqtt://127.0.0.1:0");
    try (ServerProcess server = ServerProcess.start(folder, environment)) {
      String started = server.event("started");

      assertThat(started).matches(".* more=\\[native://127.0.0.1:\\d+,mqtt://127.0.0.1:\\d+]");
      RawClient.greeted(port(started, "more=[native://")).close();
    }
  }

  @Test
  void logsInJsonWhereThatIsConfigured() throws Exception {
    Map<String, String> environment = new HashMap<>(ANY_PORTS);
    environment.put("BLIPMQ_LOG_FORMAT", "json");
    try (ServerProcess server = ServerProcess.start(folder, environment)) {
      assertThat(server.line("started"))
          .startsWith("{\"time\":\"")
          .contains("\"event\":\"started\"");
    }
  }

  /** The port of the address that stands behind a text. */
  private static int port(String line, String before) {
    String address = line.substring(line.indexOf(before) + before.length()).split("[ ,\\]]", 2)[0];
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  @Test
  @Tag("slow")
  void saysWhatPreventsTheStartInOneLine() throws Exception {
    try (ServerProcess first = ServerProcess.start(folder, ANY_PORTS)) {
      first.event("started");
      try (ServerProcess second =
          ServerProcess.start(Files.createDirectory(folder.resolve("2")), withJournalOf(folder))) {
        assertThat(second.exitCode()).isEqualTo(1);
        assertThat(second.errors())
            .startsWith("blipmq: the journal ")
            .contains("in use by process");
        assertThat(second.errors().lines()).hasSize(1);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"CONFIG", "BLIPMQ_CONFIG"})
  @Tag("slow")
  void saysWhatIsWrongWithTheConfiguration(String variable) throws Exception {
    Path file = Files.writeString(folder.resolve("a.yaml"), "prot: 1\nmax_retries: many\n");
    try (ServerProcess server = ServerProcess.start(folder, Map.of(variable, file.toString()))) {
      assertThat(server.exitCode()).isEqualTo(2);
      assertThat(server.errors().lines())
          .hasSize(2)
          .allMatch(line -> line.startsWith("blipmq: " + file));
    }
  }

  private static Map<String, String> withJournalOf(Path folder) {
    return Map.of(
        "PORT", "0", "METRICS_PORT", "0", "WAL_PATH", folder.resolve("blipmq.wal").toString());
  }
}
