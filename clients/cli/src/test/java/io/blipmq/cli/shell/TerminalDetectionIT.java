package io.blipmq.cli.shell;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs the script command of util-linux")
final class TerminalDetectionIT {
  /** Writes whether standard output and standard error are terminals. */
  static final class Probe {
    private Probe() {}

    public static void main(String[] arguments) throws IOException {
      Path missing = Path.of("no-proc");
      Files.writeString(
          Path.of("answer"), Shell.isTerminal(missing, 1) + " " + Shell.isTerminal(missing, 2));
    }
  }

  @ParameterizedTest
  @CsvSource({"</dev/null 2>errors, true false", "| cat, false true"})
  void recognizesATerminalWithoutProc(String redirection, String answer, @TempDir Path folder)
      throws IOException {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "there is a script command");
    String command =
        "'%s/bin/java' -cp '%s' '%s' %s"
            .formatted(
                System.getProperty("java.home"),
                System.getProperty("java.class.path"),
                Probe.class.getName(),
                redirection);
    Process terminal =
        new ProcessBuilder("/usr/bin/script", "-qc", command, "seen")
            .directory(folder.toFile())
            .start();
    try {
      assertThat(terminal.onExit()).succeedsWithin(Duration.ofSeconds(50));
      assertThat(folder.resolve("answer"))
          .as(Files.readString(folder.resolve("seen")))
          .hasContent(answer);
    } finally {
      terminal.destroy();
    }
  }
}
