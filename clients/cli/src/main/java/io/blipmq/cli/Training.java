package io.blipmq.cli;

import io.blipmq.cli.shell.ExitCode;
import java.util.List;

/**
 * Runs the common commands in one process, because a start-up cache holds only what one process has
 * loaded. The launcher's train.sh selects it with the system property {@code blipmq.training}. It
 * is no main class, because the jar's manifest changes which classes Netty loads.
 */
final class Training {
  private static final List<String> COMMANDS =
      List.of(
          "pub training hello",
          "pub training --lines -",
          "sub training --group training --count 2 --wait 5s",
          "stats",
          "stats training",
          "topics",
          "groups",
          "explain");

  private Training() {}

  /** Runs each command with these options, whatever its outcome. Reads standard input. */
  static int run(String... options) {
    for (String command : COMMANDS) {
      Main.run((command + " " + String.join(" ", options)).split(" ", -1));
    }
    return ExitCode.OK;
  }
}
