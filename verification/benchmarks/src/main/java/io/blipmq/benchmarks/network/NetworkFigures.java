package io.blipmq.benchmarks.network;

import io.blipmq.benchmarks.Names;
import io.blipmq.benchmarks.Spread;
import io.blipmq.benchmarks.network.BusyConnections.Load;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.HdrHistogram.Histogram;

/**
 * Runs every broker on every workload in turns and prints the results: {@code <repository> <folder>
 * <rounds> <seconds> [workload,…]}. A run that loses, duplicates or reorders a message is reported
 * and left out of the tables.
 */
final class NetworkFigures {
  private static final int IDLE_CONNECTIONS = 10_000;
  private static final int BUSY_CONNECTIONS = 1_000;
  private static final Duration MIN_LAG_RUN = Duration.ofSeconds(10);

  /** The compilers share the cores with the broker and the load generator. */
  private static final Duration JVM_WARM_UP = Duration.ofSeconds(10);

  /** The load generator runs in a JVM, so it needs a warm-up even if the broker does not. */
  private static final Duration GENERATOR_WARM_UP = Duration.ofSeconds(2);

  /** A run of this length only shows that the benchmark works, and is never extended. */
  private static final Duration TRIAL = Duration.ofSeconds(1);

  private final Path repository;
  private final Path folder;
  private final Duration requested;
  private final Map<Workload, Map<Contender, List<Figure>>> figures = new EnumMap<>(Workload.class);

  /**
   * The result of one run. Unknown values are NaN.
   *
   * @param value messages a second, or bytes for each idle connection
   * @param broker the broker's processor time for each message, in microseconds
   * @param others the number of cores that other programs used
   * @param peak the broker's peak resident memory, in bytes
   */
  private record Figure(double value, Latency latency, double broker, double others, double peak) {
    Figure(double value, Latency latency) {
      this(value, latency, Double.NaN, Double.NaN, Double.NaN);
    }

    Figure withPeak(long bytes) {
      return new Figure(value, latency, broker, others, bytes == 0 ? Double.NaN : (double) bytes);
    }
  }

  /** Times in microseconds, from a publish to its delivery, or to its confirmation with fsync. */
  private record Latency(double p50, double p99, double max) {
    static final Latency UNKNOWN = new Latency(Double.NaN, Double.NaN, Double.NaN);
  }

  private NetworkFigures(Path repository, Path folder, Duration requested) {
    this.repository = repository;
    this.folder = folder;
    this.requested = requested;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    int rounds = Integer.parseInt(arguments[2]);
    NetworkFigures figures =
        new NetworkFigures(
            Path.of(arguments[0]),
            Path.of(arguments[1]),
            Duration.ofSeconds(Long.parseLong(arguments[3])));
    List<Workload> workloads =
        Names.select(arguments.length > 4 ? arguments[4] : "", Workload.values(), it -> it.alias);
    for (Contender contender : Contender.values()) {
      if (!contender.isThere(figures.repository)) {
        System.out.println(contender.title + " is not installed, and left out");
      }
    }
    for (int round = 1; round <= rounds; round++) {
      for (Workload workload : workloads) {
        if (workload == Workload.LATENCY_AFTER_START && round == 1) {
          figures.warmUpGenerator();
        }
        for (Contender contender : workload.contenders()) {
          if (contender.isThere(figures.repository)) {
            figures.run(workload, contender, "round " + round + " of " + rounds);
          }
        }
      }
    }
    figures.print();
    figures.printLag();
  }

  /** Warms up this JVM, so that a run without a warm-up measures only the broker's start. */
  private void warmUpGenerator() throws IOException {
    try (Running broker = Running.start(Contender.BLIPMQ_MQTT, repository, folder, "")) {
      var _ = busy(Contender.BLIPMQ_MQTT, broker, new Load(1, 20_000, Duration.ZERO, requested));
    }
  }

  private void run(Workload workload, Contender contender, String round)
      throws IOException, InterruptedException {
    String outcome;
    try (Running broker = Running.start(contender, repository, folder, workload.fsync)) {
      Figure figure =
          switch (workload) {
            case IDLE_CONNECTIONS ->
                new Figure(
                    IdleConnections.bytesEach(contender, broker, IDLE_CONNECTIONS),
                    Latency.UNKNOWN);
            case LATENCY_AFTER_START ->
                busy(contender, broker, new Load(1, 5_000, Duration.ZERO, requested));
            case BUSY_CONNECTIONS ->
                busy(
                    contender,
                    broker,
                    new Load(BUSY_CONNECTIONS, 10_000, warmUp(contender), requested));
            default -> load(workload, contender, broker);
          };
      figures
          .computeIfAbsent(workload, _ -> new EnumMap<>(Contender.class))
          .computeIfAbsent(contender, _ -> new ArrayList<>())
          .add(figure.withPeak(broker.peakBytes()));
      outcome =
          String.format("%,.0f; %.2f us; others %.2f", figure.value, figure.broker, figure.others);
    } catch (IOException e) {
      outcome = "does not count: " + e.getMessage();
    }
    System.out.printf("%s: %s, %s: %s%n", round, workload, contender.title, outcome);
  }

  private Figure load(Workload workload, Contender contender, Running broker)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.addAll(List.of(repository.resolve("blipmq").toString(), "bench", "--json"));
    command.addAll(List.of("--target", contender.scheme + "://127.0.0.1:" + broker.port));
    command.addAll(List.of("--duration", measured(workload).toSeconds() + "s"));
    command.addAll(List.of("--warmup", warmUp(contender).toSeconds() + "s"));
    command.addAll(workload.arguments());
    Path errors = broker.folder.resolve("bench.err");
    Process bench = new ProcessBuilder(command).redirectError(errors.toFile()).start();
    String json = new String(bench.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    int exit = bench.waitFor();
    if (exit != 0) {
      throw new IOException(json + Files.readString(errors));
    }
    String latencies = workload.fsync.equals("always") ? "confirm_us" : "latency_us";
    String part = json.substring(json.indexOf(latencies));
    return new Figure(
        number(json, "rate"),
        new Latency(number(part, "p50"), number(part, "p99"), number(part, "max")),
        number(json, "broker_cpu_us"),
        number(json, "other_cores"),
        Double.NaN);
  }

  private Duration warmUp(Contender contender) {
    if (requested.equals(TRIAL)) {
      return TRIAL;
    }
    return contender.runsInJvm() ? JVM_WARM_UP : GENERATOR_WARM_UP;
  }

  private Duration measured(Workload workload) {
    boolean extend = workload.canLag() && !requested.equals(TRIAL);
    return extend && requested.compareTo(MIN_LAG_RUN) < 0 ? MIN_LAG_RUN : requested;
  }

  private static Figure busy(Contender contender, Running broker, Load load) throws IOException {
    Histogram nanos = BusyConnections.latencies(contender, broker, load);
    return new Figure(
        (double) nanos.getTotalCount() / load.measured().toSeconds(),
        new Latency(
            nanos.getValueAtPercentile(50) / 1e3,
            nanos.getValueAtPercentile(99) / 1e3,
            nanos.getMaxValue() / 1e3));
  }

  private static double number(String json, String name) {
    Matcher matcher = Pattern.compile('"' + name + "\":([0-9.]+)").matcher(json);
    return matcher.find() ? Double.parseDouble(matcher.group(1)) : Double.NaN;
  }

  private void print() {
    System.out.println();
    System.out.println(
        "| workload | broker | messages/s, or bytes each | from | to | ours / its | from | to"
            + " | p50 us | p99 us | max us | broker's us a message | peak MiB | others, cores |");
    System.out.println("|---".repeat(14) + "|");
    figures.forEach((workload, brokers) ->
        brokers.forEach((broker, its) ->
            System.out.printf(
                "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s |%n",
                workload,
                broker.title,
                Spread.of(values(its)),
                Spread.ofRatios(
                    values(brokers.getOrDefault(Contender.BLIPMQ, List.of())), values(its)),
                median(its, figure -> figure.latency.p50),
                median(its, figure -> figure.latency.p99),
                median(its, figure -> figure.latency.max),
                median(its, Figure::broker),
                median(its, figure -> figure.peak / (1 << 20)),
                median(its, Figure::others))));
  }

  /** Shows the worst round, because a median would hide subscribers that only sometimes lag. */
  private void printLag() {
    List<Workload> workloads = figures.keySet().stream().filter(Workload::canLag).toList();
    if (workloads.isEmpty()) {
      return;
    }
    System.out.println();
    System.out.println(
        "The subscribers' lag: milliseconds from publish to delivery, in the worst round");
    System.out.println();
    System.out.println("| workload | broker | p50 | p99 | max |");
    System.out.println("|---".repeat(5) + "|");
    for (Workload workload : workloads) {
      figures
          .getOrDefault(workload, Map.of())
          .forEach((broker, its) ->
              System.out.printf(
                  "| %s | %s | %s | %s | %s |%n",
                  workload,
                  broker.title,
                  worstMillis(its, Latency::p50),
                  worstMillis(its, Latency::p99),
                  worstMillis(its, Latency::max)));
    }
  }

  private static String worstMillis(List<Figure> figures, Function<Latency, Double> micros) {
    return Spread.text(
        Spread.of(figures.stream().map(Figure::latency).map(micros).toList()).most() / 1e3);
  }

  private static List<Double> values(List<Figure> figures) {
    return figures.stream().map(Figure::value).toList();
  }

  private static String median(List<Figure> figures, Function<Figure, Double> what) {
    return Spread.text(Spread.of(figures.stream().map(what).toList()).median());
  }
}
