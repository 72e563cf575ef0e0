package io.blipmq.cli.cluster;

import io.blipmq.api.internal.ShellCommand;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Interruption;
import java.io.File;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code blipmq cluster demo}: runs three nodes on this machine, to demonstrate failover. */
@Command(
    sortOptions = false,
    name = "demo",
    description = "Starts a three-node cluster on this machine so that you can try failover.",
    footer = {
      "",
      "Ctrl+C stops all three. A node that you kill restarts after 10 seconds.",
      "",
      "Examples:",
      "  blipmq cluster demo",
      "  blipmq cluster demo --keep three-nodes"
    })
public final class ClusterDemoCommand implements Callable<Integer> {
  private static final Duration PAUSE = Duration.ofSeconds(10);

  /**
   * Raft entries live for some tenths of a second. Large survivor spaces let them die young;
   * otherwise they fill the old generation, and the heap doubles under load.
   */
  private static final List<String> HEAP =
      List.of(
          "-Xms56m", "-Xmx512m", "-Xmn48m", "-XX:SurvivorRatio=1", "-XX:TargetSurvivorRatio=100");

  private final Blipmq blipmq;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description = {
        "The first node's port. The other nodes use the next two.",
        "Default: 7878, or the next three free ports."
      })
  private @Nullable Integer port;

  @Option(
      names = "--keep",
      paramLabel = "FOLDER",
      description = {
        "Keep configurations and messages in this folder and reuse them",
        "next time. Default: a temporary folder, deleted at the end."
      })
  private @Nullable Path kept;

  public ClusterDemoCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException {
    Interruption interruption = blipmq.shell().interruption();
    interruption.listen();
    Path path = kept == null ? Files.createTempDirectory("blipmq-demo") : kept.toAbsolutePath();
    var folder = new DemoFolder(Files.createDirectories(path).toRealPath());
    try (DemoGuard guard =
        DemoGuard.over(kept == null ? Optional.of(folder.path()) : Optional.empty())) {
      DemoPorts ports = ports(folder);
      folder.write(ports);
      PrintStream out = new PrintStream(blipmq.shell().out(), true, StandardCharsets.UTF_8);
      List<DemoNode> nodes =
          IntStream.range(0, DemoPorts.NODES)
              .mapToObj(node ->
                  new DemoNode(
                      DemoFolder.name(node), ports.clients(node), start(folder.config(node)), out))
              .toList();
      new DemoCluster(nodes, guard, out, PAUSE)
          .run(interruption, leader -> out.println(firstSteps(ports, leader)));
    }
    return ExitCode.OK;
  }

  private DemoPorts ports(DemoFolder folder) throws IOException {
    Optional<DemoPorts> before = folder.ports();
    if (before.isEmpty() && port == null) {
      return DemoPorts.free();
    }
    DemoPorts wanted = before.orElseGet(() -> new DemoPorts(port == null ? 0 : port));
    if (port != null && wanted.first() != port) {
      throw new CommandException(
          ExitCode.USAGE,
          ("the nodes in %s are configured for the ports starting at %d; omit --port, or"
                  + " use another folder")
              .formatted(folder.path(), wanted.first()));
    }
    List<Integer> inUse = wanted.inUse();
    if (!inUse.isEmpty()) {
      throw new CommandException(
          ExitCode.FAILED,
          "port %s is in use; stop the program that uses it, or %s"
              .formatted(
                  inUse.stream().map(String::valueOf).collect(Collectors.joining(", ")),
                  before.isPresent() ? "choose another folder" : "choose another --port"));
    }
    return wanted;
  }

  /** Returns the command line for a node, with the JVM flags that the launcher would use. */
  private static List<String> start(Path config) {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    for (String flag : System.getProperty("blipmq.daemon", "").split(" ", -1)) {
      if (!flag.isEmpty()) {
        command.add(flag);
      }
    }
    command.addAll(HEAP);
    String classPath = System.getProperty("java.class.path", "");
    if (classPath.endsWith("blipmq.jar") && !classPath.contains(File.pathSeparator)) {
      Path jar = Path.of(classPath).toAbsolutePath();
      Path cache = jar.resolveSibling("daemon-" + System.getProperty("java.version") + ".aot");
      if (cache.toFile().length() > 0 && !Boolean.getBoolean("blipmq.stale.cache")) {
        command.add("-XX:AOTCache=" + cache);
      }
      command.addAll(List.of("-jar", jar.toString()));
    } else {
      command.addAll(List.of("-cp", classPath, "io.blipmq.cli.Main"));
    }
    command.addAll(List.of("start", "--config", config.toString()));
    return command;
  }

  private static String firstSteps(DemoPorts ports, DemoNode leader) {
    String addresses =
        IntStream.range(0, DemoPorts.NODES)
            .mapToObj(node -> "localhost:" + ports.clients(node))
            .collect(Collectors.joining(","));
    return """

    Three nodes are running, and %2$s is the leader. In a second terminal:

        export BLIPMQ_ADDR=%3$s
        %1$s sub demo

    In a third terminal, with the same BLIPMQ_ADDR:

        %1$s pub demo hello

    Then kill the leader, and publish again:

        kill -9 %4$d

    To see the leader, run %1$s cluster or open http://localhost:%5$d/console/
    Ctrl+C stops all three nodes.
    """
        .formatted(
            ShellCommand.quote(System.getProperty("blipmq.command", "blipmq")),
            leader.name(),
            addresses,
            leader.id(),
            ports.first());
  }
}
