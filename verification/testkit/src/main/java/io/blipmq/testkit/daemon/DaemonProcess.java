package io.blipmq.testkit.daemon;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A real broker in its own process, started as the launcher does, and perhaps restarted. One thread
 * starts and stops it. When a process has ended, whatever it printed apart from routine events is
 * copied to standard error, where an undeclared error fails the test or the campaign.
 */
public class DaemonProcess implements AutoCloseable {
  private static final Pattern STARTED =
      Pattern.compile("event=started .*listen=[\\d.]+:(\\d+) http=[\\d.]+:(\\d+)");
  private static final Pattern ROUTINE =
      Pattern.compile("^\\S+ (DEBUG|INFO|WARN event=)|\"level\":\"(DEBUG|INFO|WARN\",\"event)");
  private static final long POLL_NANOS = 10_000_000;
  private static final long END_SECONDS = 60;

  private final Path folder;
  private final Duration patience;
  private final Map<String, String> settings = new TreeMap<>();
  private final List<String> wrapper = new ArrayList<>();
  private final List<String> jvmFlags = new ArrayList<>();
  private final List<String> arguments = new ArrayList<>(List.of("start"));
  private Path jar;
  private int lives;
  private int relayedLives;
  private int port;
  private int httpPort;
  private @Nullable Process process;

  /**
   * Creates the daemon without starting it.
   *
   * @param folder where it runs and where its output goes
   * @param jar blipmq.jar of the distribution
   * @param patience how long a start may take
   */
  protected DaemonProcess(Path folder, Path jar, Duration patience) {
    this.folder = folder;
    this.jar = jar;
    this.patience = patience;
  }

  // ---- settings for later starts

  /** Runs the blipmq.jar of another distribution from the next start on. */
  public final void useJar(Path jar) {
    this.jar = jar;
  }

  /** Environment variables by name. */
  protected final Map<String, String> settings() {
    return settings;
  }

  /** A command prefix that prepares something, and then executes the JVM. */
  protected final List<String> wrapper() {
    return wrapper;
  }

  protected final List<String> jvmFlags() {
    return jvmFlags;
  }

  /** Returns the JVM flags that depend on the jar, such as its start-up cache. */
  protected List<String> startFlags(Path jar) {
    return List.of();
  }

  /** The arguments of the {@code blipmq} command. */
  protected final List<String> arguments() {
    return arguments;
  }

  // ---- starting and running

  /** Starts the daemon without waiting. */
  protected final Process begin() {
    List<String> command = new ArrayList<>(wrapper);
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(jvmFlags);
    command.addAll(startFlags(jar));
    command.addAll(List.of("-jar", jar.toString()));
    command.addAll(arguments);
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.environment().putAll(settings);
    relayOutput();
    lives++;
    builder.redirectOutput(file("out").toFile()).redirectError(file("err").toFile());
    try {
      Process begun = builder.start();
      process = begun;
      return begun;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts the daemon and waits until it serves; returns how long that took. */
  protected final Duration beginAndWait() {
    long before = System.nanoTime();
    begin();
    awaitServing();
    return Duration.ofNanos(System.nanoTime() - before);
  }

  /** Waits until the started daemon serves. */
  protected final void awaitServing() {
    long before = System.nanoTime();
    Process begun = process();
    while (!serves()) {
      if (!begun.isAlive() && !serves()) {
        throw new AssertionError("the broker does not start: " + output() + errors());
      }
      if (System.nanoTime() - before > patience.toNanos()) {
        throw new AssertionError("the broker does not serve after " + patience + ": " + output());
      }
      LockSupport.parkNanos(POLL_NANOS);
    }
  }

  private boolean serves() {
    Matcher line = STARTED.matcher(output());
    if (!line.find()) {
      return false;
    }
    port = Integer.parseInt(line.group(1));
    httpPort = Integer.parseInt(line.group(2));
    return true;
  }

  private Path file(String what) {
    return folder.resolve("broker-" + lives + "." + what);
  }

  /** Returns what the daemon has written to standard output since its last start. */
  public final String output() {
    return read(file("out"));
  }

  /** Returns what the daemon has written to standard error since its last start. */
  public final String errors() {
    return read(file("err"));
  }

  private static String read(Path file) {
    try {
      return Files.exists(file) ? Files.readString(file) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the port for clients. */
  public final int port() {
    return port;
  }

  /** Returns the port for metrics. */
  public final int httpPort() {
    return httpPort;
  }

  public final Process process() {
    if (process == null) {
      throw new IllegalStateException("not started");
    }
    return process;
  }

  /** A client with a connection of its own. */
  public final BlipMQ client() {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + port));
  }

  /** Returns the current resident memory in bytes. Linux only. */
  public final long residentBytes() {
    String status = read(Path.of("/proc/" + process().pid() + "/status"));
    Matcher line = Pattern.compile("VmRSS:\\s+(\\d+) kB").matcher(status);
    return line.find() ? Long.parseLong(line.group(1)) * 1_024 : 0;
  }

  // ---- stopping

  /** Kills the daemon with SIGKILL. */
  public final void kill() {
    process().destroyForcibly().onExit().join();
    relayOutput();
  }

  /** Sends SIGTERM, waits for the daemon to exit, and returns its exit code. */
  public final int stop() throws InterruptedException {
    process().destroy();
    return exitCode();
  }

  /** Waits for the daemon to exit, and returns its exit code. */
  public final int exitCode() throws InterruptedException {
    if (!process().waitFor(END_SECONDS, TimeUnit.SECONDS)) {
      throw new AssertionError("the broker does not end: " + output());
    }
    relayOutput();
    return process().exitValue();
  }

  @Override
  public void close() {
    if (process != null) {
      kill();
    }
  }

  @SuppressWarnings("SystemOut") // the tests and the scripts check this stream
  private synchronized void relayOutput() {
    if (relayedLives == lives) {
      return;
    }
    relayedLives = lives;
    for (Path file : List.of(file("out"), file("err"))) {
      if (Files.isRegularFile(file)) {
        // This reader accepts a character that a kill has cut in half.
        try (var reader =
            new BufferedReader(
                new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
          reader.lines().filter(ROUTINE.asPredicate().negate()).forEach(System.err::println);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    }
  }
}
