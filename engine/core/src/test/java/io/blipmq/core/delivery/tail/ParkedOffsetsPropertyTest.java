package io.blipmq.core.delivery.tail;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ParkedOffsetsPropertyTest {
  private final ParkedOffsets parked = new ParkedOffsets();

  @Test
  void holdsWhatAListHolds() {
    var random = new Random(1);
    List<Long> model = new ArrayList<>();
    for (int step = 0; step < 1_000; step++) {
      if (model.isEmpty() || random.nextBoolean()) {
        model.add(random.nextLong(20));
        parked.count(model.getLast(), 1);
      } else {
        parked.count(model.remove(random.nextInt(model.size())), -1);
      }

      long end = random.nextLong(25);
      assertThat(parked.distanceTo(end))
          .isEqualTo(model.stream().mapToLong(one -> Math.max(0, end - one)).sum());
      assertThat(parked.isEmpty()).isEqualTo(model.isEmpty());
      if (!model.isEmpty()) {
        assertThat(parked.lowest()).isEqualTo(Collections.min(model));
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 68", "2, 80", "3, 104", "4, 104", "5, 152"})
  void takesMemoryOnlyForDistinctOffsets(int distinct, long bytes) {
    IntStream.range(0, 100).forEach(i -> parked.count(i % distinct, 1));

    assertThat(parked.bytes()).isEqualTo(bytes);
  }
}
