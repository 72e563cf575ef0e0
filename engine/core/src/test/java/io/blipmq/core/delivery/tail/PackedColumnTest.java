package io.blipmq.core.delivery.tail;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PackedColumnTest {
  private final List<Long> charges = new ArrayList<>();
  private final PackedColumn column = new PackedColumn(charges::add);

  @ParameterizedTest
  @CsvSource({"1, 1", "127, 1", "128, 2", "-128, 1", "-129, 2", "32767, 2", "32768, 3"})
  void allocatesAPageOnceAtTheWidthOfItsNumbers(long value, int width) {
    IntStream.range(0, 128).forEach(slot -> column.set(slot, value));

    assertThat(charges).containsExactly(4L, 24 + 128L * width);
    assertThat(column.set(5, value)).isEqualTo(value);
  }

  @Test
  void theTableOfPagesGrowsByHalf() {
    column.set(7 * 128, 1);
    column.set(8 * 128, 1);
    column.set(11 * 128, 1);

    assertThat(charges).containsExactly(32L, 152L, 16L, 152L, 152L);
    assertThat(column.slotsFrom(1).stream()).containsExactly(7 * 128, 8 * 128, 11 * 128);
  }

  @Test
  void countingOneSlotChangesNoOther() {
    var random = new Random(1);
    long[] model = new long[384];
    for (int step = 0; step < 20_000; step++) {
      int slot = random.nextInt(model.length);
      long change = random.nextInt(20) == 0 ? random.nextInt(-3, 3) << (slot / 128 * 8) : 1;
      column.add(slot, change);
      model[slot] += change;
    }

    assertThat(IntStream.range(0, model.length).mapToLong(column::get).toArray()).isEqualTo(model);
  }
}
