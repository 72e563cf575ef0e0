package io.blipmq.cli.messages;

import io.blipmq.api.internal.Plural;
import io.blipmq.bench.Plan;
import io.blipmq.bench.Result;
import io.blipmq.wire.JsonWriter;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Formatter;
import java.util.List;
import java.util.Locale;
import java.util.function.DoubleFunction;
import org.HdrHistogram.Histogram;

/** Formats the result of a benchmark as text or JSON. */
final class BenchReport {
  private static final double[] PERCENTILES = {50, 95, 99, 99.9};

  private final Plan plan;
  private final Result result;

  BenchReport(Plan plan, Result result) {
    this.plan = plan;
    this.result = result;
  }

  /** Describes the benchmark's plan in one line. */
  String title() {
    Plan.Shape shape = plan.shape();
    return String.format(
        Locale.ROOT,
        "%s: %d to %d, %s, %,d bytes, QoS %d, window %s%s",
        plan.target(),
        shape.publishers(),
        shape.subscribers(),
        Plural.of(shape.topics(), "topic"),
        shape.messageBytes(),
        shape.qos(),
        plan.flow().window() == 0
            ? "open"
            : String.format(Locale.ROOT, "%,d", plan.flow().window()),
        plan.flow().rate() == 0 ? "" : String.format(Locale.ROOT, ", %,.0f/s", plan.flow().rate()));
  }

  private double megabytes() {
    return result.rate() * plan.shape().messageBytes() / 1e6;
  }

  /** Returns the report. A terminal gets rounded times with units, and a pipe microseconds. */
  String text(boolean terminal) {
    Formatter text = new Formatter(Locale.ROOT);
    text.format("%s%n", title());
    text.format("published  %,d in %.2f s%n", result.published(), result.seconds());
    text.format("received   %,d%n", result.received());
    text.format("rate       %,.0f messages/s, %,.1f MB/s%n", result.rate(), megabytes());
    latency(text, "latency", result.latency(), terminal);
    latency(text, "confirmed", result.confirmLatency(), terminal);
    Result.Faults faults = result.faults();
    text.format(
        "faults     %,d lost, %,d out of order, %,d unconfirmed%n",
        faults.lost(), faults.outOfOrder(), faults.unconfirmed());
    result
        .used()
        .ifPresent(used -> {
          double broker = micros(used.brokerNanos());
          double load = micros(used.ownNanos());
          if (terminal) {
            text.format("processor  a message: broker %s, this load %s", time(broker), time(load));
          } else {
            text.format("processor  %.3f us a message for the broker,", broker);
            text.format(" %.3f us for this load", load);
          }
          text.format("; others: %.2f cores%n", used.otherCores());
        });
    return text.toString();
  }

  /** Formats a time with up to three significant digits: 0.52us, 173ms, 2.5s. */
  static String time(double micros) {
    BigDecimal rounded = BigDecimal.valueOf(micros).round(new MathContext(3));
    int unit = rounded.doubleValue() >= 1e6 ? 2 : rounded.doubleValue() >= 1e3 ? 1 : 0;
    return rounded.movePointLeft(3 * unit).stripTrailingZeros().toPlainString()
        + List.of("us", "ms", "s").get(unit);
  }

  private double micros(long nanos) {
    return nanos / 1e3 / Math.max(1, result.messages());
  }

  private static void latency(Formatter text, String name, Histogram histogram, boolean terminal) {
    if (histogram.getTotalCount() == 0) {
      return;
    }
    text.format("%-10s ", name);
    DoubleFunction<String> time =
        terminal ? BenchReport::time : micros -> String.format(Locale.ROOT, "%,.1f", micros);
    for (double percentile : PERCENTILES) {
      text.format(
          "p%s %s, ",
          label(percentile), time.apply(histogram.getValueAtPercentile(percentile) / 1e3));
    }
    text.format("max %s%s%n", time.apply(histogram.getMaxValue() / 1e3), terminal ? "" : " us");
  }

  private static String label(double percentile) {
    return percentile == Math.rint(percentile)
        ? Long.toString((long) percentile)
        : Double.toString(percentile);
  }

  JsonWriter json() {
    Plan.Shape shape = plan.shape();
    JsonWriter json = new JsonWriter().beginObject();
    json.name("target").value(plan.target().toString());
    json.name("publishers").value(shape.publishers());
    json.name("subscribers").value(shape.subscribers());
    json.name("topics").value(shape.topics());
    json.name("msg_size").value(shape.messageBytes());
    json.name("qos").value(shape.qos());
    json.name("window").value(plan.flow().window());
    json.name("wanted_rate").value(plan.flow().rate());
    json.name("published").value(result.published());
    json.name("received").value(result.received());
    json.name("seconds").value(result.seconds());
    json.name("rate").value(result.rate());
    json.name("mb_per_s").value(megabytes());
    json(json, "latency_us", result.latency());
    json(json, "confirm_us", result.confirmLatency());
    json.name("lost").value(result.faults().lost());
    json.name("duplicates").value(result.faults().duplicates());
    json.name("out_of_order").value(result.faults().outOfOrder());
    json.name("unconfirmed").value(result.faults().unconfirmed());
    result
        .used()
        .ifPresent(used -> {
          json.name("broker_cpu_us").value(micros(used.brokerNanos()));
          json.name("load_cpu_us").value(micros(used.ownNanos()));
          json.name("other_cores").value(used.otherCores());
        });
    return json.endObject();
  }

  private static void json(JsonWriter json, String name, Histogram histogram) {
    json.name(name).beginObject();
    json.name("count").value(histogram.getTotalCount());
    if (histogram.getTotalCount() > 0) {
      for (double percentile : PERCENTILES) {
        json.name("p" + label(percentile)).value(histogram.getValueAtPercentile(percentile) / 1e3);
      }
      json.name("max").value(histogram.getMaxValue() / 1e3);
    }
    json.endObject();
  }
}
