package io.blipmq.cli.cluster;

import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Where the nodes of {@code blipmq cluster demo} keep their configurations and journals.
 *
 * @param path absolute
 */
record DemoFolder(Path path) {
  private static final Pattern PORT = Pattern.compile("(?m)^port = (\\d+)$");

  static String name(int node) {
    return "n" + (node + 1);
  }

  Path config(int node) {
    return path.resolve(name(node) + ".toml");
  }

  /**
   * Returns the ports of an existing demo. They cannot change, because nodes know each other by
   * them.
   */
  Optional<DemoPorts> ports() throws IOException {
    if (!Files.exists(config(0))) {
      return Optional.empty();
    }
    Matcher port = PORT.matcher(Files.readString(config(0)));
    if (!port.find()) {
      throw new CommandException(ExitCode.FAILED, config(0) + " is not a demo configuration");
    }
    return Optional.of(new DemoPorts(Integer.parseInt(port.group(1))));
  }

  /** Writes a configuration file for each node. */
  void write(DemoPorts ports) throws IOException {
    String nodes =
        IntStream.range(0, DemoPorts.NODES)
            .mapToObj(node -> "\"%s=127.0.0.1:%d\"".formatted(name(node), ports.peers(node)))
            .collect(Collectors.joining(", "));
    for (int node = 0; node < DemoPorts.NODES; node++) {
      String journal = path.resolve(name(node)).toString();
      Files.writeString(
          config(node),
          """
          [server]
          port = %d

          [metrics]
          port = %d

          [wal]
          directory = "%s"

          [cluster]
          node = "%s"
          nodes = [%s]
          min_free_bytes = 0
          """
              .formatted(
                  ports.clients(node),
                  ports.metrics(node),
                  journal.replace("\\", "\\\\").replace("\"", "\\\""),
                  name(node),
                  nodes));
    }
  }
}
