package io.blipmq.cli.messages;

import io.blipmq.api.EmbeddedOptions;
import io.blipmq.bench.Bench;
import io.blipmq.bench.LatencyChart;
import io.blipmq.bench.Plan;
import io.blipmq.bench.Result;
import io.blipmq.cli.command.Blipmq;
import io.blipmq.cli.command.Converters;
import io.blipmq.cli.shell.CommandException;
import io.blipmq.cli.shell.ExitCode;
import io.blipmq.cli.shell.Shell;
import io.blipmq.server.BlipServer;
import io.blipmq.server.StartFailedException;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code blipmq bench}: puts load on a broker, and reports throughput and latency. */
@Command(
    sortOptions = false,
    name = "bench",
    description = "Measures a broker's throughput, latency and losses.",
    footer = {
      "",
      "Without --target, it starts a broker in this process, in memory or with --wal.",
      "With --target, it benchmarks a running BlipMQ, MQTT, NATS or Redis server. On",
      "BlipMQ, the topics are deleted afterwards. Every subscriber receives every",
      "message.",
      "",
      "With --rate, latency is measured from the time each message was due, so a broker",
      "can't hide delays by slowing the publisher. Ctrl+C stops the run and prints the",
      "results so far. The exit code is 1 if a message was refused, lost, duplicated or",
      "out of order.",
      "",
      "Examples:",
      "  blipmq bench --target blip://localhost:7878 --duration 10s",
      "  blipmq bench --publishers 4 --subscribers 4 --topics 8 --qos 1 --wal",
      "  blipmq bench --target mqtt://localhost:1883 --rate 5000 --report chart.html",
      "  blipmq bench --target nats://localhost:4222 --duration 10s --json | jq .rate"
    })
public final class BenchCommand implements Callable<Integer> {
  private static final String CLEAR = "\r\u001b[K";
  private static final String PROGRESS = CLEAR + "sent %,d  received %,d  %,.0f/s";
  private final Blipmq blipmq;

  @Option(
      names = "--target",
      paramLabel = "URI",
      description = "The broker to benchmark; see below.")
  private @Nullable URI target;

  @Option(
      names = "--publishers",
      paramLabel = "N",
      description = "Number of publishing connections. Default: ${DEFAULT-VALUE}.")
  private int publishers = 1;

  @Option(
      names = "--subscribers",
      paramLabel = "N",
      description =
          "Number of connections that subscribe to all topics. Default: ${DEFAULT-VALUE}.")
  private int subscribers = 1;

  @Option(
      names = "--topics",
      paramLabel = "N",
      description =
          "Number of topics. Each publisher cycles through them. Default: ${DEFAULT-VALUE}.")
  private int topics = 1;

  @Option(
      names = "--messages",
      paramLabel = "N",
      description =
          "Total number of messages, shared among the publishers."
              + " Default: 100000, or unlimited with --duration.")
  private @Nullable Long messages;

  @Option(
      names = "--duration",
      paramLabel = "DURATION",
      description = "Stop after this time, for example 30s.")
  private Duration duration = Duration.ZERO;

  @Option(
      names = "--msg-size",
      paramLabel = "BYTES",
      converter = Converters.Bytes.class,
      description = "The size of each payload, at least 16. Default: ${DEFAULT-VALUE}.")
  private long messageBytes = 256;

  @Option(
      names = "--qos",
      paramLabel = "0|1",
      description =
          "1: each publish is confirmed, each delivery acknowledged. Default: ${DEFAULT-VALUE}.")
  private int qos;

  @Option(
      names = "--rate",
      paramLabel = "N",
      description = "Total messages per second. Default: as fast as possible.")
  private double rate;

  @Option(
      names = "--window",
      paramLabel = "N",
      description =
          "Maximum messages per publisher that are unconfirmed (QoS 1) or have not"
              + " reached all subscribers (QoS 0, where 0 means no limit). Default:"
              + " ${DEFAULT-VALUE}.")
  private int window = 1_024;

  @Option(
      names = "--warmup",
      paramLabel = "DURATION",
      defaultValue = "1s",
      description = "Publish for this long before measuring. Default: ${DEFAULT-VALUE}.")
  private Duration warmup = Duration.ZERO;

  @Option(
      names = "--wal",
      description = "Without --target: use a journal, in a folder that is deleted afterwards.")
  private boolean journaled;

  @Option(
      names = "--wal-dir",
      paramLabel = "FOLDER",
      description = "Where to create that folder. Default: the system's temporary folder.")
  private @Nullable Path journalParent;

  @Option(
      names = "--fsync",
      paramLabel = "POLICY",
      description =
          "When the journal is synced: always, every_n:N, interval_ms:T or none. Default:"
              + " always.")
  private @Nullable String fsync;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Write a chart of the latencies to this file, SVG or HTML.")
  private @Nullable Path report;

  @Spec
  @SuppressWarnings("NullAway.Init") // picocli sets it before it calls the command
  private CommandSpec spec;

  public BenchCommand(Blipmq blipmq) {
    this.blipmq = blipmq;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (report != null && !report.toString().matches(".*\\.(svg|html)")) {
      throw usage("--report " + report + "; use a name that ends in .svg or .html");
    }
    if (report != null && !Files.isDirectory(folderOf(report))) {
      throw usage("--report " + report + "; there is no folder " + folderOf(report));
    }
    if (!journaled && (fsync != null || journalParent != null)) {
      throw usage("--fsync and --wal-dir require a journal; add --wal");
    }
    if (blipmq.hasAddress()) {
      throw usage("bench does not use --addr; use --target blip://HOST:PORT");
    }
    if (journaled && target != null) {
      throw usage("--wal is for a broker in this process; omit either --wal or --target");
    }
    if (qos == 0 && journaled) {
      throw usage("QoS 0 messages are never written to the journal; use --qos 1, or omit --wal");
    }
    if (blipmq.hasTlsOptions()) {
      blipmq.hint("bench ignores the TLS options, and does not encrypt its connections");
    }
    if (target != null) {
      return run(target);
    }
    blipmq.tell(
        "benchmarking an embedded broker; for a running one, use --target blip://"
            + blipmq.address());
    return runOwn();
  }

  private int runOwn() throws IOException, InterruptedException {
    Path folder =
        Files.createTempDirectory(
            journalParent == null ? Path.of(System.getProperty("java.io.tmpdir")) : journalParent,
            "blipmq-bench");
    Map<String, String> settings =
        Map.of(
            "server.port",
            "0",
            "metrics.enabled",
            "false",
            "wal.enabled",
            Boolean.toString(journaled),
            "wal.path",
            folder.toString(),
            "wal.fsync_policy",
            fsync == null ? EmbeddedOptions.DEFAULT_FSYNC.toString() : fsync);
    try (BlipServer broker =
        BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), settings))) {
      return run(URI.create("blip://127.0.0.1:" + broker.port()));
    } catch (ConfigException | StartFailedException e) {
      throw new CommandException(ExitCode.FAILED, String.valueOf(e.getMessage()), e);
    } finally {
      delete(folder);
    }
  }

  private int run(URI broker) throws IOException, InterruptedException {
    Shell shell = blipmq.shell();
    shell.interruption().listen();
    Plan plan = plan(broker);
    boolean watched = shell.interactive() && !blipmq.json();
    Result result;
    try {
      result =
          Bench.run(
              plan,
              progress -> {
                if (watched) {
                  shell
                      .err()
                      .printf(PROGRESS, progress.sent(), progress.received(), progress.perSecond());
                  shell.err().flush();
                }
              });
    } catch (ProtocolException e) {
      throw new CommandException(ExitCode.FAILED, String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      throw new CommandException(ExitCode.UNREACHABLE, String.valueOf(e.getMessage()), e);
    } finally {
      if (watched) {
        shell.err().print(CLEAR);
      }
    }
    BenchReport text = new BenchReport(plan, result);
    if (report != null) {
      Files.writeString(report, chart(text, result));
    }
    if (blipmq.json()) {
      text.json().writeLineTo(shell.out());
    } else {
      shell.out().write(text.text(shell.terminal()).getBytes(StandardCharsets.UTF_8));
    }
    shell.out().flush();
    return result.faults().none() ? ExitCode.OK : ExitCode.FAILED;
  }

  private String chart(BenchReport text, Result result) {
    return String.valueOf(report).endsWith(".svg")
        ? LatencyChart.svg(text.title(), result)
        : LatencyChart.html(text.title(), result, text.text(true));
  }

  private Plan plan(URI broker) {
    long most = messages != null ? messages : !duration.isZero() ? 0 : 100_000;
    return new Plan(
        broker,
        blipmq.credential(),
        new Plan.Shape(
            publishers, subscribers, topics, (int) Math.min(messageBytes, Integer.MAX_VALUE), qos),
        new Plan.Flow(most, duration, rate, window, warmup));
  }

  private static Path folderOf(Path file) {
    return Objects.requireNonNull(file.toAbsolutePath().getParent(), "a file is in a folder");
  }

  private static void delete(Path folder) throws IOException {
    try (var files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }

  private ParameterException usage(String text) {
    return new ParameterException(spec.commandLine(), text);
  }
}
