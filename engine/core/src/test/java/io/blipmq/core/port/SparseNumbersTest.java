package io.blipmq.core.port;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

final class SparseNumbersTest {
  @Test
  void numbersOfAnySizeComeBackInOrderAndThenZeros() {
    var random = new Random(1);
    for (int count = 0; count < 200; count++) {
      long[] numbers =
          random
              .longs(count)
              .map(one -> random.nextBoolean() ? 0 : one >>> random.nextInt(64))
              .toArray();
      var packed = new SparseNumbers();
      for (long number : numbers) {
        packed.add(number);
      }
      var reader = new SparseNumbers.Reader(packed.toBytes());
      for (int i = 0; i < count + 20; i++) {
        assertThat(reader.next()).isEqualTo(i < count ? numbers[i] : 0);
      }
    }
  }

  @Test
  void zerosTakeABitEachAndNothingAtTheEnd() {
    var packed = new SparseNumbers();
    for (int i = 0; i < 100; i++) {
      packed.add(i == 15 ? 127 : 0);
    }
    assertThat(packed.toBytes()).hasSize(3);
  }
}
