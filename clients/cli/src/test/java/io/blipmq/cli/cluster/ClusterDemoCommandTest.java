package io.blipmq.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.cli.Run;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Interruption;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Ports, folders and processes of {@code blipmq cluster demo}; {@code sleep} stands for brokers.
 */
final class ClusterDemoCommandTest {
  private static final int SIGINT = 2;

  private final ByteArrayOutputStream log = new ByteArrayOutputStream();
  private final List<HttpServer> pages = new ArrayList<>();
  private final AtomicInteger leader = new AtomicInteger();

  @TempDir Path folder;

  @AfterEach
  void close() {
    pages.forEach(page -> page.stop(0));
  }

  @Test
  void namesPortsThatAreInUse() throws Exception {
    try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      Run run = Run.with(BlipMQ.open());
      int port = taken.getLocalPort();

      assertThat(run.exit("cluster", "demo", "--port", String.valueOf(port)))
          .isEqualTo(ExitCode.FAILED);

      assertThat(run.errText()).contains("is in use", String.valueOf(port), "another --port");
    }
  }

  @Test
  void takesTheNextPortsThatAreFree() throws Exception {
    DemoPorts first = DemoPorts.free();
    try (var _ = new ServerSocket(first.peers(2), 1, InetAddress.getLoopbackAddress())) {
      assertThat(first.inUse()).containsExactly(first.peers(2));
      assertThat(DemoPorts.free().first()).isGreaterThan(first.first());
    }
  }

  @Test
  void aFolderRemembersItsPorts() throws Exception {
    var kept = new DemoFolder(folder);
    assertThat(kept.ports()).isEmpty();

    kept.write(new DemoPorts(7_900));

    assertThat(kept.ports()).contains(new DemoPorts(7_900));
    assertThat(Files.readString(kept.config(1)))
        .contains("port = 7901", "node = \"n2\"", "\"n3=127.0.0.1:7924\"");
    Run run = Run.with(BlipMQ.open());
    assertThat(run.exit("cluster", "demo", "--keep", folder.toString(), "--port", "7000"))
        .isEqualTo(ExitCode.USAGE);
    assertThat(run.errText()).contains("omit --port");
  }

  /** Answers as the leader does, or as one who sends clients there. */
  private DemoNode node(int number, String command) throws IOException {
    HttpServer page =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    page.createContext(
        "/",
        exchange -> {
          byte[] answer = "{\"nodes\":[1,2,3]}".getBytes(StandardCharsets.UTF_8);
          exchange.sendResponseHeaders(leader.get() == number ? 200 : 307, answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    page.start();
    pages.add(page);
    return new DemoNode(
        DemoFolder.name(number),
        page.getAddress().getPort(),
        List.of("sh", "-c", command),
        new PrintStream(log, true, StandardCharsets.UTF_8));
  }

  private String log() {
    return log.toString(StandardCharsets.UTF_8);
  }

  @Test
  void saysWhoLeadsAndLeavesNothingBehind() throws Exception {
    Path temporary = Files.createDirectory(folder.resolve("demo"));
    String broker = "echo begins; exec sleep 60";
    List<DemoNode> nodes = List.of(node(0, broker), node(1, broker), node(2, broker));
    Interruption interruption = Interruption.byHand(Thread.currentThread());
    Thread user =
        Thread.ofVirtual()
            .start(() -> {
              Awaitility.await().until(() -> log().contains("first n1"));
              long first = nodes.get(0).id();
              leader.set(1);
              ProcessHandle.of(first).orElseThrow().destroyForcibly();
              Awaitility.await().until(() -> log().contains("n2 is now the leader"));
              Awaitility.await().until(() -> log().split("n1  begins").length == 3);
              interruption.raise(SIGINT);
            });
    try (DemoGuard guard = DemoGuard.over(Optional.of(temporary))) {
      var cluster =
          new DemoCluster(
              nodes, guard, new PrintStream(log, true, StandardCharsets.UTF_8), Duration.ZERO);
      cluster.run(
          interruption,
          first -> log.writeBytes(("first " + first.name()).getBytes(StandardCharsets.UTF_8)));
    }
    assertThat(Thread.interrupted()).isTrue();
    user.join();

    assertThat(log()).contains("n3  begins", "first n1", "n1 has stopped");
    assertThat(nodes).noneMatch(DemoNode::isAlive);
    assertThat(temporary).doesNotExist();
  }

  @Test
  void aNodeThatDoesNotStartEndsAll() throws Exception {
    leader.set(-1);
    List<DemoNode> nodes = List.of(node(0, "exec sleep 60"), node(1, "echo no disk; exit 1"));
    try (DemoGuard guard = DemoGuard.over(Optional.empty())) {
      var cluster =
          new DemoCluster(
              nodes, guard, new PrintStream(log, true, StandardCharsets.UTF_8), Duration.ZERO);

      assertThatThrownBy(
              () -> cluster.run(Interruption.byHand(Thread.currentThread()), first -> {}))
          .hasMessageStartingWith("n2 failed to start");
    }

    assertThat(nodes).noneMatch(DemoNode::isAlive);
  }

  /** As when its terminal is closed, or it is killed. */
  @Test
  void theLeftoversOfADeadDemoAreCleanedUp() throws Exception {
    Path temporary = Files.createDirectory(folder.resolve("demo"));
    Process node = new ProcessBuilder("sleep", "60").start();
    DemoGuard guard = DemoGuard.over(Optional.of(temporary));
    guard.watch(List.of(1L << 40));
    guard.watch(List.of(node.pid()));

    guard.close();

    assertThat(node.waitFor()).isNotZero();
    assertThat(temporary).doesNotExist();
  }
}
