package io.blipmq.cli;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** The broker's process, as {@code blipmq start} runs it. */
@FunctionalInterface
interface Daemon {
  /**
   * Runs the broker until a signal stops it, or only checks the configuration.
   *
   * @param settings values that override the file, by key path, such as {@code server.port}
   * @return the exit code
   */
  int run(Optional<Path> config, Map<String, String> settings, boolean checkOnly);
}
