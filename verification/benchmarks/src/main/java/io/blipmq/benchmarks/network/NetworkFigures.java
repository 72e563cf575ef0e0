package io.blipmq.benchmarks.network;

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
 * Runs every broker on every workload in turns and prints a table: {@code <repository> <folder>
 * <rounds> <seconds> [workload,…]}. A run with a loss, a duplicate or a message out of order does
 * not count, and says so.
 */
final class NetworkFigures {
  private static final int IDLE_CONNECTIONS = 10_000;
  private static final int BUSY_CONNECTIONS = 1_000;
  private static final long LEAST_WARM_UP_SECONDS = 5;

  private final Path repository;
  private final Path folder;
  private final String seconds;
  private final Map<Workload, Map<Contender, List<Figure>>> figures = new EnumMap<>(Workload.class);

  /**
   * A rate, or for W6 bytes for each connection; latencies and the broker's processor time for a
   * message in µs; how many cores other programs took; the broker's peak of resident bytes. NaN is
   * unknown.
   */
  private record Figure(double value, Latency latency, double broker, double others, double peak) {
    Figure(double value, Latency latency) {
      this(value, latency, Double.NaN, Double.NaN, Double.NaN);
    }

    Figure withPeak(long bytes) {
      return new Figure(value, latency, broker, others, bytes == 0 ? Double.NaN : (double) bytes);
    }
  }

  private record Latency(double p50, double p99, double max) {
    static final Latency UNKNOWN = new Latency(Double.NaN, Double.NaN, Double.NaN);
  }

  private NetworkFigures(Path repository, Path folder, String seconds) {
    this.repository = repository;
    this.folder = folder;
    this.seconds = seconds;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    int rounds = Integer.parseInt(arguments[2]);
    NetworkFigures figures =
        new NetworkFigures(Path.of(arguments[0]), Path.of(arguments[1]), arguments[3]);
    List<Workload> workloads =
        arguments.length > 4 && !arguments[4].isEmpty()
            ? Pattern.compile(",").splitAsStream(arguments[4]).map(Workload::valueOf).toList()
            : List.of(Workload.values());
    for (Contender contender : Contender.values()) {
      if (!contender.isThere(figures.repository)) {
        System.out.println(contender.title + " is not installed, and left out");
      }
    }
    for (int round = 1; round <= rounds; round++) {
      for (Workload workload : workloads) {
        if (workload == Workload.W4_COLD && round == 1) {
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
  }

  /** The first seconds of the broker are to be measured, not those of this JVM. */
  private void warmUpGenerator() throws IOException {
    try (Running broker = Running.start(Contender.BLIPMQ_MQTT, repository, folder, "")) {
      var _ = busy(Contender.BLIPMQ_MQTT, broker, new Load(1, 20_000, Duration.ZERO, measured()));
    }
  }

  private void run(Workload workload, Contender contender, String round)
      throws IOException, InterruptedException {
    String outcome;
    try (Running broker = Running.start(contender, repository, folder, workload.fsync)) {
      Figure figure =
          switch (workload) {
            case W6 ->
                new Figure(
                    IdleConnections.bytesEach(contender, broker, IDLE_CONNECTIONS),
                    Latency.UNKNOWN);
            case W4_COLD -> busy(contender, broker, new Load(1, 5_000, Duration.ZERO, measured()));
            case W6_BUSY ->
                busy(contender, broker, new Load(BUSY_CONNECTIONS, 10_000, measured(), measured()));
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
    command.addAll(List.of("--duration", seconds + "s", "--warmup", warmUpSeconds() + "s"));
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

  /** As long as is measured, and until a JVM has compiled what runs; not where it is only tried. */
  private long warmUpSeconds() {
    long measured = Long.parseLong(seconds);
    return measured == 1 ? measured : Math.max(measured, LEAST_WARM_UP_SECONDS);
  }

  private Duration measured() {
    return Duration.ofSeconds(Long.parseLong(seconds));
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
        "| id | work | broker | messages/s; W6: bytes each | from | to | ours / its | from | to"
            + " | p50 us | p99 us | max us | broker's us a message | peak MiB | others, cores |");
    System.out.println("|---".repeat(15) + "|");
    figures.forEach((workload, brokers) ->
        brokers.forEach((broker, its) ->
            System.out.printf(
                "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %s |%n",
                workload,
                workload.title,
                broker.title,
                Spread.of(values(its)),
                Spread.ofRatios(
                    values(brokers.getOrDefault(Contender.BLIPMQ, List.of())), values(its)),
                middle(its, figure -> figure.latency.p50),
                middle(its, figure -> figure.latency.p99),
                middle(its, figure -> figure.latency.max),
                middle(its, Figure::broker),
                middle(its, figure -> figure.peak / (1 << 20)),
                middle(its, Figure::others))));
  }

  private static List<Double> values(List<Figure> figures) {
    return figures.stream().map(Figure::value).toList();
  }

  private static String middle(List<Figure> figures, Function<Figure, Double> what) {
    return Spread.text(Spread.of(figures.stream().map(what).toList()).median());
  }
}
