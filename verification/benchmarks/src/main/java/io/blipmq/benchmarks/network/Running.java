package io.blipmq.benchmarks.network;

import io.blipmq.bench.Setup.Transport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A broker's process, from when it listens until it is closed. */
final class Running implements AutoCloseable {
  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final Pattern TOPIC = Pattern.compile("\"(bench-[^\"]+)\"");

  private static final Pattern PROBLEM =
      Pattern.compile("^\\S+ (ERROR|WARN (?!event=))|Exception|Error\\b|^\\tat ");

  /** Null for a broker that was started externally. */
  private final @Nullable Process process;

  final int port;

  /** The broker's own folder, which is deleted on close. */
  final Path folder;

  private Running(@Nullable Process process, int port, Path folder) {
    this.process = process;
    this.port = port;
    this.folder = folder;
  }

  /** Starts a broker on a free port, with a new folder under {@code parent}. */
  static Running start(
      Contender contender, Path repository, Path parent, String fsync, Transport transport)
      throws IOException {
    if (contender == Contender.OTHER) {
      int port = Contender.otherPort(transport);
      return new Running(null, port, Files.createTempDirectory(parent, "broker"));
    }
    Path folder = Files.createTempDirectory(parent, "broker");
    int port;
    try (ServerSocket any = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = any.getLocalPort();
    }
    Contender.Place place = new Contender.Place(folder, repository, port, fsync, transport);
    ProcessBuilder builder =
        new ProcessBuilder(contender.command(place))
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("broker.log").toFile());
    Map<String, String> environment = builder.environment();
    environment.putAll(contender.environment(place));
    Running running = new Running(builder.start(), port, folder);
    try {
      running.awaitPort(contender);
      return running;
    } catch (IOException e) {
      running.close();
      throw e;
    }
  }

  private void awaitPort(Contender contender) throws IOException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try (Socket socket = new Socket()) {
        socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        return;
      } catch (IOException e) {
        if (process == null || !process.isAlive() || System.nanoTime() - deadline > 0) {
          throw new IOException(
              contender.title
                  + " does not start: "
                  + Files.readString(folder.resolve("broker.log")),
              e);
        }
      }
      LockSupport.parkNanos(LOOK_NANOS);
    }
  }

  /** Returns the broker's process; empty if it was started externally and is not known. */
  Optional<ProcessHandle> process() throws IOException {
    return process == null ? Contender.otherProcess() : Optional.of(process.toHandle());
  }

  /**
   * Deletes the topics that a load has left on BlipMQ, so that later runs do not carry their
   * history.
   */
  void deleteTopics() throws IOException, InterruptedException {
    String topics = "http://127.0.0.1:" + port + "/api/v1/topics";
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      Matcher names = TOPIC.matcher(request(client, "GET", topics));
      while (names.find()) {
        var _ = request(client, "DELETE", topics + "/" + names.group(1).replace("/", "%2F"));
      }
    }
  }

  private static String request(HttpClient client, String method, String uri)
      throws IOException, InterruptedException {
    HttpResponse<String> response =
        client.send(
            HttpRequest.newBuilder(URI.create(uri)).method(method, BodyPublishers.noBody()).build(),
            BodyHandlers.ofString());
    if (response.statusCode() / 100 != 2) {
      throw new IOException(method + " " + uri + " failed: " + response.body());
    }
    return response.body();
  }

  /** Returns the broker's resident memory in bytes; 0 if the system does not report it. */
  long residentBytes() throws IOException {
    return memoryBytes("VmRSS:");
  }

  /** Returns the broker's peak resident memory in bytes; 0 if the system does not report it. */
  long peakBytes() throws IOException {
    return memoryBytes("VmHWM:");
  }

  private long memoryBytes(String name) throws IOException {
    if (process == null) {
      return 0;
    }
    Path status = Path.of("/proc", Long.toString(process.pid()), "status");
    if (!Files.exists(status)) {
      return 0;
    }
    return Files.readAllLines(status).stream()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) * 1_024)
        .findFirst()
        .orElse(0);
  }

  /** Stops the broker, waits until it has exited, and deletes its folder. */
  @Override
  public void close() throws IOException {
    if (process != null) {
      stop(process);
      printProblems();
    }
    try (var files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  /** Copies errors and traces from the log to standard error, which the script checks. */
  @SuppressWarnings("SystemOut")
  private void printProblems() throws IOException {
    try (var lines = Files.lines(folder.resolve("broker.log"), StandardCharsets.ISO_8859_1)) {
      lines.filter(PROBLEM.asPredicate()).forEach(System.err::println);
    }
  }

  private static void stop(Process process) {
    process.destroy();
    try {
      if (!process.waitFor(PATIENCE)) {
        process.destroyForcibly();
      }
    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
