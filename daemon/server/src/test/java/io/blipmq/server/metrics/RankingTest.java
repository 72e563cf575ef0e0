package io.blipmq.server.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RankingTest {
  @Test
  void keepsTheHighestAndOfEqualOnesTheFirst() {
    Ranking<Integer> ranking = new Ranking<>(4, number -> number % 40);
    IntStream.range(0, 100).forEach(ranking::add);
    assertThat(ranking.highest()).containsExactly(39, 79, 38, 78);
    assertThat(ranking.leftOut()).isEqualTo(96);
  }
}
