package io.blipmq.cli.cluster;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * A shell that outlives this process, and then stops the nodes and deletes their folder. It does so
 * even if the terminal is closed or this process is killed.
 */
final class DemoGuard implements AutoCloseable {
  /** Reads the nodes' process ids, one line for each change, and cleans up at the end of input. */
  private static final String SCRIPT =
      """
      trap '' HUP INT TERM
      nodes=
      while read -r line; do nodes=$line; done
      for node in $nodes; do kill "$node" 2>/dev/null; done
      for node in $nodes; do while kill -0 "$node" 2>/dev/null; do sleep 1; done; done
      [ -z "$1" ] || rm -rf "$1"
      """;

  private final Process shell;
  private final OutputStream nodes;

  private DemoGuard(Process shell) {
    this.shell = shell;
    nodes = shell.getOutputStream();
  }

  /**
   * Starts the shell.
   *
   * @param temporary a folder to delete after the nodes have stopped
   */
  static DemoGuard over(Optional<Path> temporary) throws IOException {
    String folder = temporary.map(Path::toString).orElse("");
    return new DemoGuard(
        new ProcessBuilder(List.of("sh", "-c", SCRIPT, "blipmq-demo", folder))
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start());
  }

  /** Replaces the list of processes that the shell will stop. */
  void watch(Collection<Long> processes) throws IOException {
    String line = processes.stream().map(String::valueOf).collect(Collectors.joining(" ")) + "\n";
    nodes.write(line.getBytes(StandardCharsets.UTF_8));
    nodes.flush();
  }

  /** Triggers the clean-up, and waits until it is complete. */
  @Override
  public void close() throws IOException {
    nodes.close();
    shell.onExit().join();
  }
}
