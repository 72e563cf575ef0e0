package io.blipmq.benchmarks.network;

import io.blipmq.bench.ProcessorTime;
import io.blipmq.bench.Result;
import java.io.IOException;
import org.HdrHistogram.Histogram;

/**
 * The result of one run. Unknown values are NaN.
 *
 * @param value deliveries a second, or bytes for each idle connection
 * @param peakBytes the peak resident memory of a broker that was started for this run
 */
record Figure(double value, Latency latency, Cost cost, double peakBytes) {
  /** Times in microseconds, from a publish to its delivery, or to its confirmation with fsync. */
  record Latency(double p50, double p99, double max) {
    static final Latency UNKNOWN = new Latency(Double.NaN, Double.NaN, Double.NaN);

    static Latency of(Histogram nanos) {
      return new Latency(
          nanos.getValueAtPercentile(50) / 1e3,
          nanos.getValueAtPercentile(99) / 1e3,
          nanos.getMaxValue() / 1e3);
    }
  }

  /** The processor time for each delivery, and the number of cores that other programs used. */
  record Cost(double brokerMicros, double loadMicros, double otherCores) {
    static final Cost UNKNOWN = new Cost(Double.NaN, Double.NaN, Double.NaN);

    static Cost of(ProcessorTime used, long messages) {
      return new Cost(
          used.brokerNanos() / 1e3 / messages, used.ownNanos() / 1e3 / messages, used.otherCores());
    }
  }

  Figure(double value, Latency latency) {
    this(value, latency, Cost.UNKNOWN, Double.NaN);
  }

  /**
   * Returns the figure of a load.
   *
   * @throws IOException if a message was lost, duplicated, reordered or not confirmed
   */
  static Figure of(Result result) throws IOException {
    if (!result.faults().none()) {
      throw new IOException(result.faults().toString());
    }
    return new Figure(
        result.rate(),
        Latency.of(result.received() == 0 ? result.confirmLatency() : result.latency()),
        result.used().map(used -> Cost.of(used, result.messages())).orElse(Cost.UNKNOWN),
        Double.NaN);
  }

  Figure withPeak(long bytes) {
    return new Figure(value, latency, cost, bytes == 0 ? Double.NaN : (double) bytes);
  }
}
