package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.port.SettledRanges;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class ReadMarksPropertyTest {
  @Test
  void agreesWithAnUnboundedSetOfRanges() {
    for (int seed = 0; seed < 100; seed++) {
      var random = new Random(seed);
      var marks = new ReadMarks();
      var model = new SettledRanges(0);
      for (int step = 0; step < 60; step++) {
        long from = random.nextInt(200);
        long to = from + random.nextInt(random.nextInt(10) == 0 ? 50 : 5);
        assertThat(marks.contains(from, to))
            .as("seed %d", seed)
            .isEqualTo(model.contains(from, to));
        assertThat(marks.missing(from, to, List.of())).isEqualTo(model.missing(from, to));
        marks.add(from, to);
        model.add(from, to);
        long first = random.nextInt(200);
        assertThat(marks.toList(first)).as("seed %d", seed).isEqualTo(model.toList(first));
      }
    }
  }

  @Test
  void forgetsTheShortestRangeButNeverTheOneAtTheStart() {
    var marks = new ReadMarks();
    marks.add(0, 1);
    for (int i = 1; i <= 65; i++) {
      marks.add(10L * i, 10L * i + (i == 30 ? 2 : 3));
    }
    assertThat(marks.toList(0)).hasSize(2 * 65).startsWith(0L, 1L).doesNotContain(300L);
  }
}
