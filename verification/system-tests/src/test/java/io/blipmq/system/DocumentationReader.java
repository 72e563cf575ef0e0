package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.system.DocumentedPage.Block;
import io.blipmq.system.DocumentedPage.Step;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * Does what pages say, with a broker that listens on a port of its own. A page that starts the demo
 * cluster uses that cluster from there to its end. One thread.
 */
final class DocumentationReader {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String USUAL_PORT = "7878";
  private static final Pattern USUAL_PORTS = Pattern.compile("7878|7879|7880");
  private static final String DEMO = "blipmq cluster demo";

  /** The distances from the demo's first port to its others: clients, nodes and metrics. */
  private static final List<Integer> DEMO_PORTS = List.of(0, 1, 2, 22, 23, 24, 1212, 1213, 1214);

  private final Path home;
  private final int brokerPort;

  /** The port that stands for the usual one. */
  private String port;

  DocumentationReader(Path home, int port) {
    this.home = home;
    this.brokerPort = port;
    this.port = String.valueOf(port);
  }

  void follow(DocumentedPage page) throws Exception {
    follow(page, this::check);
  }

  /** Follows a page, and lets the caller judge the answer to each command in the foreground. */
  void follow(DocumentedPage page, BiConsumer<Step, Terminal.Answer> judge) throws Exception {
    Map<Step, Terminal> background = new LinkedHashMap<>();
    try (Terminal terminal = open()) {
      for (Block block : page.blocks()) {
        switch (block) {
          case Block.Commands(var steps) -> {
            for (Step step : steps) {
              judge.accept(step, terminal.run(withOwnPorts(step.command())));
            }
          }
          case Block.Background(var step) -> background.put(step, start(step));
          case Block.Stop() -> {
            awaitOutput(background);
            background.values().forEach(other -> other.end(ProcessHandle::destroyForcibly));
            background.values().forEach(Terminal::close);
            background.clear();
          }
          case Block.File(String name, String content) ->
              Files.writeString(home.resolve(name), withOwnPorts(content));
          case Block.Program(int number) -> runJava(page.file(), number);
        }
      }
      awaitOutput(background);
      background.forEach((step, other) -> {
        if (step.command().endsWith(DEMO)) {
          other.end(ProcessHandle::destroy); // it stops its nodes and deletes their folders
        }
      });
    } finally {
      background.values().forEach(Terminal::close);
      port = String.valueOf(brokerPort);
    }
  }

  private void awaitOutput(Map<Step, Terminal> background) {
    background.forEach((step, other) ->
        Awaitility.await(step.command())
            .atMost(LONG)
            .untilAsserted(() -> expect(step, other.printed())));
  }

  /** Only the demo cluster has the two ports after the usual one. */
  private String withOwnPorts(String text) {
    int shift = Integer.parseInt(port) - Integer.parseInt(USUAL_PORT);
    return Integer.parseInt(port) == brokerPort
        ? text.replace(USUAL_PORT, port)
        : USUAL_PORTS
            .matcher(text)
            .replaceAll(usual -> String.valueOf(Integer.parseInt(usual.group()) + shift));
  }

  private Terminal open() throws IOException {
    String path = home.resolve(".local/bin") + ":" + System.getenv("PATH");
    return Terminal.open(
        home,
        Map.of(
            "HOME",
            home.toString(),
            "PATH",
            path,
            "BLIPMQ_ADDR",
            "127.0.0.1:" + port,
            "PYTHONPATH",
            Path.of("../../clients/python/src").toAbsolutePath().normalize().toString(),
            "PYTHONDONTWRITEBYTECODE",
            "1",
            "no_proxy",
            "localhost,127.0.0.1"));
  }

  /** Fails unless a command has done what the page shows. */
  void check(Step step, Terminal.Answer answer) {
    if (step.shown().isEmpty()) {
      assertThat(answer.exitCode()).as("%s: %s", step.command(), answer.text()).isZero();
    }
    expect(step, answer.text());
  }

  /** Some commands print what a page leaves out. */
  private void expect(Step step, String printed) {
    if (step.shown().isEmpty()) {
      return;
    }
    assertThat(step.comparable(printed.replace(port, USUAL_PORT).strip()))
        .as("what %s prints", step.command())
        .matches(step.pattern());
  }

  /** Whoever reads the page goes on once the command is at work. */
  private Terminal start(Step step) throws IOException {
    if (step.command().endsWith(DEMO)) {
      return startDemo(step);
    }
    Terminal terminal = open();
    String before = figures();
    terminal.type(withOwnPorts(step.command()));
    boolean saysSo = step.command().contains("blipmq sub");
    Awaitility.await(step.command())
        .atMost(LONG)
        .until(
            () -> saysSo ? terminal.printed().contains("connected to") : !figures().equals(before));
    return terminal;
  }

  private Terminal startDemo(Step step) throws IOException {
    // Between the ports of the test kit and those that the system hands out.
    int first =
        ThreadLocalRandom.current()
            .ints(100, 21_000, 29_000)
            .filter(base -> DEMO_PORTS.stream().allMatch(distance -> isFree(base + distance)))
            .findFirst()
            .orElseThrow();
    port = String.valueOf(first);
    Terminal terminal = open();
    terminal.type(step.command() + " --port " + port);
    try {
      awaitOutput(Map.of(step, terminal));
    } catch (RuntimeException e) {
      terminal.close();
      throw e;
    }
    return terminal;
  }

  private static boolean isFree(int port) {
    try {
      new ServerSocket(port, 1, InetAddress.getLoopbackAddress()).close();
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  /** What changes when somebody subscribes or publishes. */
  private String figures() throws IOException {
    URL stats = URI.create("http://127.0.0.1:" + port + "/api/v1/stats").toURL();
    try (InputStream in = stats.openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .replaceFirst("(?s).*(\"subscriptions\":\\d+,\"published\":\\d+).*", "$1");
    }
  }

  private void runJava(Path page, int number) throws Exception {
    Path classes = Files.createTempDirectory(home, "java");
    assertThat(DocumentedJava.compile(page, classes, this::withOwnPorts)).isEmpty();
    DocumentedJava.run(classes, number);
  }
}
