package io.blipmq.cli.cluster;

import io.blipmq.cli.command.HttpApi;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.net.URL;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.MissingNode;

/** A node of {@code blipmq cluster demo}. Each start creates a new process. One thread. */
final class DemoNode {
  /** Ctrl+C reaches every process of a terminal, but only the demo should stop a node. */
  private static final String WITHOUT_CTRL_C = "trap '' HUP INT; exec \"$0\" \"$@\"";

  /** The only variables passed on; others could override the node's configuration file. */
  private static final Set<String> ENVIRONMENT = Set.of("PATH", "HOME", "TMPDIR", "TZ");

  private static final int TIMEOUT_MILLIS = 500;
  private static final int END_SECONDS = 20;

  private final String name;
  private final int port;
  private final List<String> command;
  private final PrintStream log;
  private @Nullable Process process;

  /**
   * Creates the node without starting it.
   *
   * @param port the port for clients
   * @param log receives the node's output, with its name before each line
   */
  DemoNode(String name, int port, List<String> command, PrintStream log) {
    this.name = name;
    this.port = port;
    this.command = command;
    this.log = log;
  }

  String name() {
    return name;
  }

  void start() throws IOException {
    List<String> line = new ArrayList<>(List.of("sh", "-c", WITHOUT_CTRL_C));
    line.addAll(command);
    ProcessBuilder builder = new ProcessBuilder(line).redirectErrorStream(true);
    builder.environment().keySet().retainAll(ENVIRONMENT);
    builder.environment().put("LC_ALL", "C.UTF-8");
    Process started = builder.start();
    process = started;
    Thread.ofVirtual().name("blipmq-log-" + name).start(() -> copy(started));
  }

  private void copy(Process from) {
    try (BufferedReader lines = from.inputReader()) {
      lines.lines().forEach(line -> log.println(name + "  " + line));
    } catch (UncheckedIOException | IOException e) {
      // The process exited in the middle of a line.
    }
  }

  private Process process() {
    if (process == null) {
      throw new IllegalStateException(name + " has not been started");
    }
    return process;
  }

  long id() {
    return process().pid();
  }

  boolean isAlive() {
    return process != null && process.isAlive();
  }

  /** Returns whether the node serves requests itself, which only the leader does. */
  boolean leads() {
    return !ask("stats").isMissingNode();
  }

  /** How many nodes are in its cluster. */
  int members() {
    return ask("cluster").path("nodes").size();
  }

  /** Sends a GET request. Returns a missing node if the request fails or is redirected. */
  private JsonNode ask(String what) {
    try {
      URL url = URI.create("http://127.0.0.1:" + port + HttpApi.path(what)).toURL();
      HttpURLConnection connection = (HttpURLConnection) url.openConnection();
      connection.setInstanceFollowRedirects(false);
      connection.setConnectTimeout(TIMEOUT_MILLIS);
      connection.setReadTimeout(TIMEOUT_MILLIS);
      try (InputStream answer = connection.getInputStream()) {
        return connection.getResponseCode() == HttpURLConnection.HTTP_OK
            ? JsonMapper.shared().readTree(answer)
            : MissingNode.getInstance();
      } finally {
        connection.disconnect();
      }
    } catch (IOException | JacksonException e) {
      return MissingNode.getInstance();
    }
  }

  /** Asks the process to shut down. */
  void end() {
    process().destroy();
  }

  /** Waits until the process has exited, and kills it if that takes too long. */
  void await() throws InterruptedException {
    if (!process().waitFor(END_SECONDS, TimeUnit.SECONDS)) {
      process().destroyForcibly().waitFor();
    }
  }
}
