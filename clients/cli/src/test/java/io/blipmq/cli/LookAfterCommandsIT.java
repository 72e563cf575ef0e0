package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Admin;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.ConnectionInfo;
import io.blipmq.api.SessionInfo;
import io.blipmq.api.Topics;
import io.blipmq.api.spi.TopicPatch;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.server.BlipServer;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** What those do who look after a broker, from the command line and against the daemon. */
final class LookAfterCommandsIT {
  @TempDir Path folder;
  private BlipServer server;

  @BeforeEach
  void open() throws Exception {
    server =
        BlipServer.start(
            ServerConfig.load(
                Optional.empty(),
                Map.of(),
                Map.of(
                    "server.port", "0",
                    "metrics.enabled", "false",
                    "wal.path", folder.resolve("wal").toString(),
                    "auth.allowed_api_keys", "root")));
  }

  @AfterEach
  void close() {
    server.close();
  }

  private Run as(String key) {
    Run run = Run.connecting(BlipMQ::connect);
    run.environment.put("BLIPMQ_ADDR", "127.0.0.1:" + server.port());
    run.environment.put("BLIPMQ_API_KEY", key);
    return run;
  }

  /** Runs a command that succeeds; what it prints. */
  private String run(String line) {
    Run run = as("root");
    assertThat(run.exit(line.split(" "))).as(run.errText()).isZero();
    return run.outText();
  }

  @Test
  void alteringATopicKeepsAConcurrentChange() {
    run("topics create t --retain-messages 9");
    Run slow = Run.connecting(options -> overtaken(BlipMQ.connect(options)));
    slow.environment.putAll(as("root").environment);
    assertThat(slow.exit("topics", "alter", "t", "--retain-age", "1h", "--json"))
        .as(slow.errText())
        .isZero();
    assertThat(slow.outText())
        .contains("\"messages\":20", "\"age_ms\":3600000", "\"when_full\":\"fail\"");
    assertThat(run("topics alter t --capacity 7 --json"))
        .contains("\"messages\":20", "\"age_ms\":3600000", "\"when_full\":\"fail\"");
  }

  /** Another command alters the topic right after this broker has first described it. */
  private BlipMQ overtaken(BlipMQ real) {
    ClassLoader loader = getClass().getClassLoader();
    AtomicBoolean first = new AtomicBoolean(true);
    Object topics =
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {Topics.class, TopicPatch.Target.class},
            (_, method, arguments) -> {
              Object result = method.invoke(real.topics(), arguments);
              if (method.getName().equals("describe") && first.getAndSet(false)) {
                run("topics alter t --retain-messages 20 --when-full fail");
              }
              return result;
            });
    return (BlipMQ)
        Proxy.newProxyInstance(
            loader,
            new Class<?>[] {BlipMQ.class},
            (_, method, arguments) ->
                method.getName().equals("topics") ? topics : method.invoke(real, arguments));
  }

  @Test
  void keysAreAddedTriedAndRevoked() {
    String key = run("keys add sensor-7 --publish sensors/7/# --publish alarms").strip();
    assertThat(as(key).exit("pub", "alarms", "x")).isZero();
    assertThat(as(key).exit("pub", "other", "x")).isEqualTo(ExitCode.DENIED);
    assertThat(run("keys")).contains("sensor-7", "sensors/7/#,alarms", "added", "configuration");
    assertThat(run("keys check sensor-7 publish alarms"))
        .isEqualTo("yes: sensor-7 may publish to sensors/7/#, alarms\n");
    assertThat(run("keys check sensor-7 manage")).startsWith("no: ");
    run("keys revoke sensor-7");
    assertThat(as(key).exit("pub", "alarms", "x")).isEqualTo(ExitCode.DENIED);
    assertThat(run("keys list --json")).doesNotContain("sensor-7").contains("key-1");
  }

  @Test
  void aKeyAsAFileLeavesItWorksAndIsNeverPrinted() {
    for (String command : new String[] {"groups", "stats"}) {
      Run saved = as("\uFEFFroot\r\n");
      Run twoLines = as("root\nsecond");

      assertThat(saved.exit(command)).as(saved.errText()).isZero();
      assertThat(twoLines.exit(command, "--debug")).isEqualTo(ExitCode.DENIED);

      assertThat(twoLines.errText()).contains("invalid API key").doesNotContain("second");
    }
  }

  @Test
  void aKeyThatMayOnlyReadMovesItsGroupAndMakesNone() {
    String key = run("keys add reader --subscribe orders").strip();
    run("pub orders a");
    run("sub orders --group billing --count 1");

    assertThat(as(key).exit("seek", "orders", "--group", "billing", "--to", "earliest")).isZero();
    assertThat(as(key).exit("seek", "orders", "--group", "bilking", "--to", "earliest"))
        .isEqualTo(ExitCode.FAILED);

    assertThat(run("groups --json").lines()).singleElement().asString().contains("\"lag\":1,");
  }

  @Test
  void aKeyThatMayWatchSeesFiguresAndChangesNothing() {
    String key = run("keys add dashboard --watch").strip();
    run("pub orders a");

    assertThat(run("keys")).containsPattern("dashboard +- +- +yes +no +added");
    assertThat(as(key).exit("stats", "orders")).isZero();
    assertThat(as(key).exit("topics", "delete", "orders")).isEqualTo(ExitCode.DENIED);
  }

  @Test
  void theListOfKeysShowsLimitsOnceAKeyHasOne() {
    assertThat(run("keys")).doesNotContain("limits");
    run("keys add d8 --publish t --max-messages-per-second 10 --max-connections 2");

    assertThat(run("keys")).contains("limits", " messages/s=10,connections=2");
  }

  @Test
  void aBanThatClosesNothingSaysSoInAPipe() {
    ConnectOptions options = ConnectOptions.to("127.0.0.1:" + server.port()).withApiKey("root");
    try (BlipMQ client = BlipMQ.connect(options)) {
      assertThat(client.admin().bans().add("claim:tenat=acme", "").replaced()).isFalse();
    }
    Run again = as("root");

    assertThat(again.exit("bans", "add", "claim:tenat=acme")).isZero();
    assertThat(again.errText())
        .contains("banned claim:tenat=acme, replacing its earlier ban; closed 0 connections");
  }

  @Test
  void connectionsAreShownAndClosed() throws InterruptedException {
    ConnectOptions options = ConnectOptions.to("127.0.0.1:" + server.port()).withApiKey("root");
    try (BlipMQ client = BlipMQ.connect(options)) {
      client.topic("t").publish("x");
      String first = run("connections --json").lines().findFirst().orElseThrow();
      assertThat(first).contains("\"protocol\":\"native\"", "\"principal\":\"key-1\"");
      assertThat(run("connections")).contains("127.0.0.1:", "native", "http");
      String id = JsonMapper.shared().readTree(first).get("id").asString();
      run("connections close " + id);
      assertThat(as("root").exit("connections", "close", id)).isEqualTo(ExitCode.USAGE);
    }
  }

  /** Connects an MQTT client with a persistent session and an ID of two characters. */
  private Socket device(String id) throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
    String connect = "\20\27\0\4MQTT\4\300\0\0\0\2" + id + "\0\1u\0\4root";
    socket.getOutputStream().write(connect.getBytes(StandardCharsets.ISO_8859_1));
    assertThat(socket.getInputStream().readNBytes(4)).startsWith(0x20).endsWith(0);
    return socket;
  }

  @Test
  void aDeviceIsFoundAndRemovedByItsId() throws IOException {
    try (Socket d7 = device("d7");
        Socket _ = device("e8")) {
      for (String list : List.of("connections", "sessions")) {
        assertThat(run(list + " --search D7")).contains("d7").doesNotContain("e8");
      }
      for (String wrong : List.of("", " 1 --client d7", " --client d7 --principal other")) {
        assertThat(as("root").exit(("connections close" + wrong).split(" ")))
            .isEqualTo(ExitCode.USAGE);
      }
      run("connections close --client d7 --principal key-1");
      assertThat(d7.getInputStream().read()).isNegative();
      run("sessions delete d7 --principal key-1");
      assertThat(run("sessions")).contains("e8").doesNotContain("d7");
    }
  }

  @Test
  void theJavaApiFindsAndRemovesADevice() throws IOException {
    ConnectOptions options = ConnectOptions.to("127.0.0.1:" + server.port()).withApiKey("root");
    try (BlipMQ client = BlipMQ.connect(options);
        Socket d7 = device("d7");
        Socket _ = device("e8")) {
      Admin admin = client.admin();
      List<ConnectionInfo> found = admin.connections("D7", 0, 9);
      assertThat(found)
          .map(one -> one.protocol() + " " + one.client() + " " + one.peer())
          .containsExactly("mqtt d7 127.0.0.1:" + d7.getLocalPort());
      assertThat(admin.connections("D7", found.getFirst().id(), 9)).isEmpty();
      assertThat(admin.sessions("KEY", "d7", 9))
          .containsExactly(new SessionInfo("e8", "e8", "key-1", true, 0));
      assertThat(admin.closeConnections("d7", "")).isOne();
      assertThat(d7.getInputStream().read()).isNegative();
      assertThat(admin.deleteSession("d7", "other")).isFalse();
      assertThat(admin.deleteSession("d7", "")).isTrue();
      assertThat(admin.sessions("", "", 9)).map(SessionInfo::id).containsExactly("e8");
    }
  }

  @Test
  void aBridgeIsDownAsSoonAsTheOtherBrokerIsGone() throws Exception {
    Map<String, String> options =
        new HashMap<>(
            Map.of("server.port", "0", "metrics.enabled", "false", "wal.enabled", "false"));
    try (BlipServer far = server) {
      options.put(
          "connectors.bridges", "name=shop;out=t;api_key=root;url=blip://127.0.0.1:" + far.port());
      server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
      run("pub t x");
      Awaitility.await()
          .forever()
          .untilAsserted(
              () -> assertThat(run("connectors")).containsPattern("bridge +shop .* 1 +0 +0 +up"));
    }
    Awaitility.await().forever().until(() -> run("connectors --json").contains("\"failure\""));
  }

  @Test
  void showsSettingsAndWhoHasChangedWhat() {
    run("topics create orders");
    run("topics delete orders");
    assertThat(run("audit")).contains("key-1", "topic.created", "topic.deleted", "orders");
    assertThat(run("audit --json").lines()).hasSize(2);
    assertThat(run("settings"))
        .contains("server.port", "command line", "[1 not shown]")
        .doesNotContain("root", "wal.enabled");
    assertThat(run("settings --all")).contains("wal.enabled");
  }

  @Test
  void sessionsAndRetainedMessagesAreListedEvenIfThereAreNone() {
    assertThat(run("sessions")).isEmpty();
    assertThat(run("retained --json")).isEmpty();
    assertThat(run("retained clear # --dry-run"))
        .matches("0 retained messages would be cleared\nto spare later ones, add --up-to \\S+\n");
    Run none = as("root");
    assertThat(none.exit("sessions", "delete", "none")).isEqualTo(ExitCode.USAGE);
    assertThat(none.errText()).contains("there is no session for client none");
  }

  @Test
  void aSingleNodeSaysThatItIsOne() {
    assertThat(run("cluster")).isEqualTo("this broker is a single node, not part of a cluster\n");
    Run move = as("root");
    assertThat(move.exit("cluster", "move-leader")).isEqualTo(ExitCode.FAILED);
    assertThat(move.errText()).contains("a single node");
  }
}
