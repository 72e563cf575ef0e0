package io.blipmq.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MemoryMetricsTest {
  @Test
  void namesHoldersStepsAndRefusals() {
    Exposition out = new Exposition();
    MemoryMetrics.write(out, FixedStats.memory());
    assertThat(out.text().lines())
        .contains(
            "blipmq_memory_held_bytes{holder=\"history\"} 61",
            "blipmq_memory_reclaimed_bytes_total{step=\"backlog\"} 62",
            "blipmq_memory_refused_total{what=\"message\"} 63",
            "blipmq_memory_refused_total{what=\"state\"} 64");
  }
}
