package io.blipmq.cli.shell;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Reads and changes the settings of the terminal. Stateless. */
public final class Stty {
  private static final long TIMEOUT_SECONDS = 2;

  private Stty() {}

  /** Returns the width of the terminal of standard input, or 0 if it is unknown. */
  static int columns() {
    String size = run("size").orElse("");
    return size.matches("\\d+ \\d{1,5}") ? Integer.parseInt(size.split(" ", -1)[1]) : 0;
  }

  /** Runs stty on the terminal of standard input, and returns its output, or empty if it fails. */
  public static Optional<String> run(String... arguments) {
    List<String> command = Stream.concat(Stream.of("stty"), Stream.of(arguments)).toList();
    try {
      Process stty =
          new ProcessBuilder(command)
              .redirectInput(Redirect.INHERIT)
              .redirectError(Redirect.DISCARD)
              .start();
      String answer = new String(stty.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      boolean ended = stty.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      return ended && stty.exitValue() == 0 ? Optional.of(answer.strip()) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }
}
