package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** A shell, with the commands that somebody types into it, and what they print. One thread. */
final class Terminal implements AutoCloseable {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Duration POLL = Duration.ofMillis(10);

  private final Process shell;
  private final Path printed;
  private int seen;

  private Terminal(Process shell, Path printed) {
    this.shell = shell;
    this.printed = printed;
  }

  /** What a command printed, on standard output and standard error, and how it ended. */
  record Answer(String text, int exitCode) {}

  static Terminal open(Path folder, Map<String, String> environment) throws IOException {
    Path printed = Files.createTempFile(folder, "terminal", ".txt");
    ProcessBuilder bash =
        new ProcessBuilder("bash")
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(printed.toFile());
    bash.environment().putAll(environment);
    return new Terminal(bash.start(), printed);
  }

  /** Types a command, and does not wait for its end. */
  void type(String command) throws IOException {
    // Its standard input is not ours, where the next commands come from.
    String line = "{ " + command + "\n} </dev/null; printf '\\0%d\\0' $?\n";
    shell.getOutputStream().write(line.getBytes(StandardCharsets.UTF_8));
    shell.getOutputStream().flush();
  }

  /** Types a command, and waits for its end. */
  Answer run(String command) throws IOException {
    type(command);
    awaitEnd(command);
    String[] parts = printed().split("\0", -1);
    seen = Files.readString(printed).length();
    return new Answer(parts[0], Integer.parseInt(parts[1]));
  }

  /** Signals the command that was typed, and waits for its end. */
  void end(Consumer<ProcessHandle> signal) {
    shell.children().forEach(signal);
    awaitEnd("the end of a command in the background");
  }

  private void awaitEnd(String alias) {
    Awaitility.await(alias)
        .pollInterval(POLL)
        .atMost(LONG)
        .until(() -> printed().chars().filter(unit -> unit == 0).count() == 2);
  }

  /** What has been printed since the last command that was waited for. */
  String printed() {
    try {
      return Files.readString(printed).substring(seen);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    shell.descendants().forEach(ProcessHandle::destroy);
    shell.destroy();
    assertThat(shell.onExit()).succeedsWithin(LONG);
  }
}
