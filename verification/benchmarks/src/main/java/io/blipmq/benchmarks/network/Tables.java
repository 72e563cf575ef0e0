package io.blipmq.benchmarks.network;

import io.blipmq.benchmarks.Spread;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Formatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Formats the results: Markdown tables to read, and tab-separated values for programs. */
final class Tables {
  private final List<Series> all = new ArrayList<>();

  private enum Measure {
    VALUE,
    P50,
    P99,
    MAX,
    BROKER,
    LOAD,
    PEAK,
    OTHERS;

    double of(Figure figure) {
      return switch (this) {
        case VALUE -> figure.value();
        case P50 -> figure.latency().p50();
        case P99 -> figure.latency().p99();
        case MAX -> figure.latency().max();
        case BROKER -> figure.cost().brokerMicros();
        case LOAD -> figure.cost().loadMicros();
        case PEAK -> figure.peakBytes() / (1 << 20);
        case OTHERS -> figure.cost().otherCores();
      };
    }
  }

  /** One broker's figures for one workload, in the order of the rounds. */
  private record Series(Workload workload, Contender contender, List<Figure> rounds) {
    List<Double> values(Measure what) {
      return rounds.stream().map(what::of).toList();
    }

    Spread spread(Measure what) {
      return Spread.of(values(what));
    }

    String median(Measure what) {
      return Spread.text(spread(what).median());
    }
  }

  void add(Workload workload, Contender contender, List<Figure> rounds) {
    all.add(new Series(workload, contender, List.copyOf(rounds)));
  }

  /** Returns the medians of all brokers. */
  String medians() {
    Formatter table =
        table(
            "workload | broker | deliveries/s, or bytes each | from | to | p50 us | p99 us | max us"
                + " | broker's us a delivery | generator's | peak MiB | others, cores");
    for (Series series : all) {
      table.format(
          "| %s | %s | %s |",
          series.workload, series.contender.title, series.spread(Measure.VALUE));
      for (Measure what :
          List.of(
              Measure.P50,
              Measure.P99,
              Measure.MAX,
              Measure.BROKER,
              Measure.LOAD,
              Measure.PEAK,
              Measure.OTHERS)) {
        table.format(" %s |", series.median(what));
      }
      table.format("%n");
    }
    return table.toString();
  }

  /** Returns BlipMQ's figures divided by the best peer's of the same round. */
  String ratios() {
    Formatter table =
        table("workload | broker | measure | ours | best peer | its | ours / its | from | to");
    for (Series ours : all) {
      if (!ours.contender.ours()) {
        continue;
      }
      if (ours.workload == Workload.IDLE_CONNECTIONS) {
        ratio(table, ours, "bytes each", Measure.VALUE, false);
      } else if (ours.workload.rate > 0) {
        ratio(table, ours, "p50 us", Measure.P50, false);
        ratio(table, ours, "p99 us", Measure.P99, false);
      } else {
        ratio(table, ours, "deliveries/s", Measure.VALUE, true);
        ratio(table, ours, "broker's us", Measure.BROKER, false);
      }
    }
    return table.toString();
  }

  private void ratio(
      Formatter table, Series ours, String measure, Measure what, boolean higherIsBetter) {
    Comparator<Series> ascending = Comparator.comparingDouble(peer -> peer.spread(what).median());
    Optional<Series> best =
        all.stream()
            .filter(peer -> peer.workload == ours.workload && !peer.contender.ours())
            .filter(peer -> !Double.isNaN(peer.spread(what).median()))
            .min(higherIsBetter ? ascending.reversed() : ascending);
    best.ifPresent(peer ->
        table.format(
            "| %s | %s | %s | %s | %s | %s | %s |%n",
            ours.workload,
            ours.contender.title,
            measure,
            ours.median(what),
            peer.contender.title,
            peer.median(what),
            Spread.ofRatios(ours.values(what), peer.values(what))));
  }

  /**
   * Returns the subscribers' lag in the worst round, because a median would hide an occasional lag.
   */
  String lag() {
    Formatter table = table("workload | broker | lag in the worst round: p50 ms | p99 ms | max ms");
    List<Series> lagging = all.stream().filter(series -> series.workload.canLag()).toList();
    for (Series series : lagging) {
      table.format("| %s | %s |", series.workload, series.contender.title);
      for (Measure what : List.of(Measure.P50, Measure.P99, Measure.MAX)) {
        table.format(" %s |", Spread.text(series.spread(what).most() / 1e3));
      }
      table.format("%n");
    }
    return lagging.isEmpty() ? "" : table.toString();
  }

  /** Returns a line of medians for each workload and broker, and the values of its rounds. */
  String tabSeparated() {
    StringBuilder text =
        new StringBuilder(
            "workload\tcontender\tname\tvalue\tp50_us\tp99_us\tbroker_us\tgenerator_us\tpeak_mib"
                + "\tother_cores\trounds\n");
    for (Series series : all) {
      text.append(series.workload + "\t" + series.contender + "\t" + series.contender.title);
      for (Measure what :
          List.of(
              Measure.VALUE,
              Measure.P50,
              Measure.P99,
              Measure.BROKER,
              Measure.LOAD,
              Measure.PEAK,
              Measure.OTHERS)) {
        text.append('\t').append(plain(series.spread(what).median()));
      }
      List<String> rounds = series.values(Measure.VALUE).stream().map(Tables::plain).toList();
      text.append('\t').append(String.join(" ", rounds)).append('\n');
    }
    return text.toString();
  }

  private static String plain(double number) {
    return Spread.text(number).replace(",", "");
  }

  private static Formatter table(String head) {
    return new Formatter(Locale.ROOT)
        .format("%n| %s |%n%s|%n", head, "|---".repeat(head.split("\\|", -1).length));
  }
}
