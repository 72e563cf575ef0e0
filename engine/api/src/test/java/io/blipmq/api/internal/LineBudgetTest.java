package io.blipmq.api.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class LineBudgetTest {
  private final AtomicLong nanos = new AtomicLong(Long.MAX_VALUE - 5);
  private final LineBudget budget = new LineBudget(nanos::get);

  private int linesOf(int events) {
    int lines = 0;
    for (int i = 0; i < events; i++) {
      lines += budget.take() >= 0 ? 1 : 0;
    }
    return lines;
  }

  @Test
  void aCrowdGetsABurstAndThenOneLineASecond() {
    assertThat(linesOf(10_000)).isEqualTo(LineBudget.BURST);

    nanos.addAndGet(Duration.ofSeconds(3).toNanos());
    assertThat(budget.take()).isEqualTo(10_000 - LineBudget.BURST);
    assertThat(linesOf(10_000)).isEqualTo(2);

    nanos.addAndGet(Duration.ofDays(1).toNanos());
    assertThat(linesOf(10_000)).isEqualTo(LineBudget.BURST);
  }
}
