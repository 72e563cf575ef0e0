package io.blipmq.gateway.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class IncidentsTest {
  private final AtomicLong nanos = new AtomicLong();
  private final Incidents incidents = new Incidents(nanos::get);

  /** The client is described only for a line that is written. */
  private int linesOf(int times, Cause cause) {
    AtomicInteger lines = new AtomicInteger();
    for (int i = 0; i < times; i++) {
      incidents.report(
          Incidents.Action.REFUSED, cause, () -> Map.of("client", lines.incrementAndGet()), "why");
    }
    return lines.get();
  }

  @Test
  void aFloodIsCountedInFullAndHidesNoOtherCause() {
    assertThat(linesOf(1_000, Cause.TOO_LARGE)).isEqualTo(20);
    assertThat(linesOf(1, Cause.NOT_PERMITTED)).isEqualTo(1);
    nanos.addAndGet(Duration.ofSeconds(10).toNanos());
    assertThat(linesOf(1_000, Cause.TOO_LARGE)).isEqualTo(2);
    assertThat(incidents.counts().getLast().recent()).isEqualTo(2_000);

    nanos.addAndGet(Duration.ofMinutes(10).toNanos());
    assertThat(incidents.counts().getLast())
        .isEqualTo(
            new Incidents.Count(
                Incidents.Action.REFUSED, Cause.TOO_LARGE, 2_000, 0, "client 2: why"));
  }
}
