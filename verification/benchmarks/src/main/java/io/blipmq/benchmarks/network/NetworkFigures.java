package io.blipmq.benchmarks.network;

import io.blipmq.api.BlipException;
import io.blipmq.bench.Bench;
import io.blipmq.bench.Result;
import io.blipmq.bench.Setup.Transport;
import io.blipmq.benchmarks.Names;
import io.blipmq.benchmarks.Spread;
import io.blipmq.benchmarks.network.BusyConnections.Load;
import io.blipmq.benchmarks.network.Figure.Latency;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.HdrHistogram.Histogram;

/**
 * Runs the brokers in turns on each workload, prints the results and writes them to a file: {@code
 * <repository> <folder> <results> <rounds> <seconds> <workload,…> <contender,…>}.
 *
 * <p>A broker that loses, duplicates or reorders a message is left out of that workload's results.
 * The other runs continue, and the exit code is 1.
 */
final class NetworkFigures {
  /**
   * For each protocol of a JVM. The compilers share the cores with the broker and the generator.
   */
  private static final Duration JVM_WARM_UP = Duration.ofSeconds(10);

  /** For each further workload with that protocol. */
  private static final Duration JVM_REWARM = Duration.ofSeconds(2);

  /** The load generator runs in a JVM, so it needs a warm-up even if the broker does not. */
  private static final Duration GENERATOR_WARM_UP = Duration.ofSeconds(1);

  /** Each run has new connections, whose buffers grow during this time. */
  private static final Duration LEAD_IN = Duration.ofMillis(200);

  /** Whether every run gets a broker of its own, whose peak memory is then known. */
  private static final boolean FRESH = System.getenv("FRESH") != null;

  /** Whether to skip the warm-ups, to see only that the benchmark works. */
  private static final boolean QUICK = System.getenv("QUICK") != null;

  private final Brokers brokers;
  private final int rounds;
  private final Duration measured;
  private final Set<Protocol> warm = new HashSet<>();
  private final Tables tables = new Tables();
  private final List<String> failures = new ArrayList<>();
  private boolean busyConnectionsAreWarm;

  /** The code of a broker and of the generator that is warmed up together. */
  private record Protocol(Contender contender, Transport transport, String fsync) {}

  private NetworkFigures(Brokers brokers, int rounds, Duration measured) {
    this.brokers = brokers;
    this.rounds = rounds;
    this.measured = measured;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path repository = Path.of(arguments[0]);
    Path results = Path.of(arguments[2]);
    int rounds = Integer.parseInt(arguments[3]);
    Duration measured = Duration.ofMillis(Math.round(1_000 * Double.parseDouble(arguments[4])));
    List<Workload> workloads = Workload.select(arguments[5]);
    List<Contender> contenders = installed(arguments[6], repository);
    // An interrupted benchmark would leave its brokers running.
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(() -> ProcessHandle.current().children().forEach(ProcessHandle::destroy)));
    long startNanos = System.nanoTime();
    NetworkFigures figures;
    try (Brokers brokers = new Brokers(repository, Path.of(arguments[1]))) {
      figures = new NetworkFigures(brokers, rounds, measured);
      for (Workload workload : workloads) {
        figures.compare(workload, contenders);
        Files.writeString(results, figures.tables.tabSeparated());
      }
    }
    System.out.print(figures.tables.medians() + figures.tables.lag() + figures.tables.ratios());
    long seconds = Duration.ofNanos(System.nanoTime() - startNanos).toSeconds();
    System.out.printf("%nThe run took %d seconds. The results are in %s%n", seconds, results);
    figures.failures.forEach(System.err::println);
    System.exit(figures.failures.isEmpty() ? 0 : 1);
  }

  private static List<Contender> installed(String names, Path repository) {
    List<Contender> installed = new ArrayList<>();
    for (Contender contender : Names.select(names, Contender.values(), one -> one.title)) {
      if (contender.isThere(repository)) {
        installed.add(contender);
      } else {
        System.out.println(contender.title + " is not installed, and left out");
      }
    }
    return installed;
  }

  private void compare(Workload workload, List<Contender> chosen) throws InterruptedException {
    Map<Contender, List<Figure>> figures = new EnumMap<>(Contender.class);
    for (Contender contender : workload.contenders()) {
      if (chosen.contains(contender)
          && (contender != Contender.OTHER
              || System.getenv(Contender.otherVariable(workload.transport)) != null)) {
        figures.put(contender, new ArrayList<>());
      }
    }
    // Round 0 warms the shared brokers up.
    for (int round = isFresh(workload) || QUICK ? 1 : 0; round <= rounds; round++) {
      for (Contender contender : List.copyOf(figures.keySet())) {
        String run = "%s, %s, round %d".formatted(workload, contender.title, round);
        try {
          if (round == 0) {
            warmUp(workload, contender);
          } else {
            Figure figure = measure(workload, contender);
            figures.computeIfAbsent(contender, _ -> new ArrayList<>()).add(figure);
            print(run, figure);
          }
        } catch (IOException | BlipException e) {
          figures.remove(contender);
          failures.add("FAILED: " + run + ": " + e.getMessage());
          System.err.println(failures.getLast());
        }
      }
    }
    figures.forEach((contender, its) -> tables.add(workload, contender, its));
  }

  private static void print(String run, Figure figure) {
    System.out.printf(
        "%s: %,.0f; p50 %s us; broker %s us; generator %s us; others %s%n",
        run,
        figure.value(),
        Spread.text(figure.latency().p50()),
        Spread.text(figure.cost().brokerMicros()),
        Spread.text(figure.cost().loadMicros()),
        Spread.text(figure.cost().otherCores()));
  }

  private static boolean isFresh(Workload workload) {
    return FRESH || workload.needsFreshBroker();
  }

  private void warmUp(Workload workload, Contender contender)
      throws IOException, InterruptedException {
    boolean first = warm.add(new Protocol(contender, workload.transport, workload.fsync()));
    if (first || contender.runsInJvm()) {
      Duration time = first ? firstWarmUp(contender) : JVM_REWARM;
      var _ = load(workload, contender, brokers.shared(contender, workload), Duration.ZERO, time);
    }
  }

  private static Duration firstWarmUp(Contender contender) {
    return QUICK ? LEAD_IN : contender.runsInJvm() ? JVM_WARM_UP : GENERATOR_WARM_UP;
  }

  private Figure measure(Workload workload, Contender contender)
      throws IOException, InterruptedException {
    // This workload sends few messages, so it needs longer for its percentiles.
    Duration time = measured.multipliedBy(workload == Workload.LATENCY_1_TO_1000 ? 2 : 1);
    if (!isFresh(workload)) {
      return load(workload, contender, brokers.shared(contender, workload), LEAD_IN, time);
    }
    if (workload == Workload.LATENCY_AFTER_START) {
      warmUpBusyConnections();
    }
    try (Running broker = brokers.fresh(contender, workload)) {
      int connections = workload.shape.subscribers();
      Figure figure =
          switch (workload) {
            case IDLE_CONNECTIONS ->
                new Figure(
                    IdleConnections.bytesEach(contender, broker, connections), Latency.UNKNOWN);
            case LATENCY_AFTER_START ->
                busy(
                    contender,
                    broker,
                    new Load(connections, workload.rate, Duration.ZERO, measured));
            case BUSY_CONNECTIONS ->
                busy(
                    contender,
                    broker,
                    new Load(connections, workload.rate, firstWarmUp(contender), measured));
            default -> load(workload, contender, broker, firstWarmUp(contender), time);
          };
      return figure.withPeak(broker.peakBytes());
    }
  }

  /** Warms up this JVM, so that a run without a warm-up measures only the broker's start. */
  private void warmUpBusyConnections() throws IOException {
    if (!busyConnectionsAreWarm) {
      try (Running broker = brokers.fresh(Contender.BLIPMQ_MQTT, Workload.BUSY_CONNECTIONS)) {
        var _ =
            busy(Contender.BLIPMQ_MQTT, broker, new Load(1, 20_000, GENERATOR_WARM_UP, measured));
      }
      busyConnectionsAreWarm = true;
    }
  }

  private static Figure load(
      Workload workload, Contender contender, Running broker, Duration warmUp, Duration time)
      throws IOException, InterruptedException {
    // Frees the previous run's buffers, so that no collection disturbs this run.
    System.gc();
    URI target = URI.create(contender.scheme + "://127.0.0.1:" + broker.port);
    Result result =
        Bench.run(workload.plan(target, warmUp, time), workload.setup(broker.process()), _ -> {});
    if (contender.ours()) {
      broker.deleteTopics();
    }
    return Figure.of(result);
  }

  private static Figure busy(Contender contender, Running broker, Load load) throws IOException {
    Histogram nanos = BusyConnections.latencies(contender, broker, load);
    return new Figure(nanos.getTotalCount() * 1e3 / load.measured().toMillis(), Latency.of(nanos));
  }
}
