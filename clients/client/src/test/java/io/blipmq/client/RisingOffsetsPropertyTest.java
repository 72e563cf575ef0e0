package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.testkit.Seeds;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RisingOffsetsPropertyTest {
  @Test
  void behavesLikeASortedSet() {
    long seed = Seeds.choose();
    Random random = new Random(seed);
    var offsets = new RisingOffsets();
    var model = new TreeSet<Long>();
    for (int step = 0; step < 20_000; step++) {
      long next = model.isEmpty() ? random.nextInt(3) : model.last() + 1 + random.nextInt(2);
      long some = Math.max(0, next - random.nextInt(40));
      switch (random.nextInt(10)) {
        case 0, 1, 2, 3 -> {
          offsets.append(next);
          model.add(next);
        }
        case 4 -> {
          offsets.addAll(LongStream.of(some));
          model.add(some);
        }
        default -> {
          long from = random.nextInt(20) == 0 ? 0 : some;
          long to = some + random.nextInt(4);
          var removed = model.subSet(from, to);
          assertThat(offsets.remove(from, to)).as("seed %d", seed).isEqualTo(removed.size());
          removed.clear();
        }
      }
      assertThat(new long[] {offsets.size(), offsets.first(), offsets.contains(some) ? 1 : 0})
          .as("seed %d", seed)
          .containsExactly(
              model.size(),
              model.isEmpty() ? Long.MAX_VALUE : model.first(),
              model.contains(some) ? 1 : 0);
    }
  }
}
