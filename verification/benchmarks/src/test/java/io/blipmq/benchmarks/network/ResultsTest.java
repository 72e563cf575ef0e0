package io.blipmq.benchmarks.network;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.bench.Result;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

final class ResultsTest {
  private final Tables tables = new Tables();

  private static Figure figure(long lost, long outOfOrder) throws IOException {
    Histogram latency = new Histogram(3);
    latency.recordValueWithCount(1_000, 500);
    Result.Faults faults = new Result.Faults(lost, outOfOrder, 0, 0);
    return Figure.of(new Result(5, 2, latency, new Histogram(3), faults, Optional.empty()));
  }

  /** Rounds whose rate and delays all have the given values. */
  private static List<Figure> rounds(double... values) {
    return Arrays.stream(values)
        .mapToObj(value -> new Figure(value, new Figure.Latency(value, value, value)))
        .toList();
  }

  @Test
  void aRunWithALostOrReorderedMessageGivesNoFigure() throws IOException {
    assertThat(figure(0, 0).value()).isEqualTo(250);
    assertThatThrownBy(() -> figure(1, 0)).hasMessageContaining("lost=1");
    assertThatThrownBy(() -> figure(0, 1)).hasMessageContaining("outOfOrder=1");
  }

  @Test
  void theBestPeerHasTheHighestRateOrTheLowestDelay() {
    for (Workload workload : List.of(Workload.QOS0_1_TO_100, Workload.LATENCY_1_TO_1000)) {
      tables.add(workload, Contender.BLIPMQ, rounds(400, 900, 800));
      tables.add(workload, Contender.NATS, rounds(400, 300, 200));
      tables.add(workload, Contender.REDIS, rounds(100, 100, 500));
    }

    assertThat(tables.ratios().lines())
        .contains(
            "| QOS0_1_TO_100 | BlipMQ | deliveries/s | 800 | NATS | 300 | 3.00 | 1.00 | 4.00 |",
            "| LATENCY_1_TO_1000 | BlipMQ | p50 us | 800 | Valkey | 100 | 4.00 | 1.60 | 9.00 |");
  }

  @Test
  void theFileHasPlainNumbersAndLeavesUnknownOnesEmpty() {
    tables.add(Workload.QOS0_1_TO_1, Contender.BLIPMQ_MQTT, rounds(3_000, 1_000, 2_000));

    assertThat(tables.tabSeparated().lines())
        .endsWith(
            "QOS0_1_TO_1\tBLIPMQ_MQTT\tBlipMQ, MQTT\t2000\t2000\t2000\t\t\t\t\t3000 1000 2000");
  }

  @Test
  void workloadsAreSelectedByGroupNameOrAlias() {
    assertThat(Workload.select("F100,throughput,QOS0_1_TO_1"))
        .startsWith(Workload.QOS0_1_TO_100, Workload.QOS0_1_TO_1)
        .hasSize(6);
    assertThatThrownBy(() -> Workload.select("F10")).hasMessageContaining("unknown name F10");
  }
}
