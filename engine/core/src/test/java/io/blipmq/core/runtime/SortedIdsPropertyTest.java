package io.blipmq.core.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedIdsPropertyTest {
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void agreesWithATreeWhileItGrowsAndShrinks(long seed) {
    var random = new Random(seed);
    SortedIds ids = SortedIds.byKey();
    var model =
        new TreeSet<>(Comparator.comparingLong(SortedIdsPropertyTest::key).thenComparing(id -> id));
    for (int step = 0; step < 40_000; step++) {
      int id = random.nextInt(3_000);
      if (step % 20_000 > 5_000 || random.nextInt(4) == 0) {
        assertThat(ids.remove(key(id), id)).isEqualTo(model.remove(id));
      } else if (model.add(id)) {
        ids.add(key(id), id);
      }
      if (step % 500 == 0) {
        List<Integer> later = new ArrayList<>();
        ids.from((key, _) -> key < 50).forEachRemaining((int one) -> later.add(one));
        assertThat(later).isEqualTo(model.stream().filter(one -> key(one) >= 50).toList());
        assertThat(ids.stream().boxed().toList()).isEqualTo(List.copyOf(model));
        assertThat(ids.firstKey()).isEqualTo(model.isEmpty() ? Long.MAX_VALUE : key(model.first()));
      }
    }
  }

  private static long key(Integer id) {
    return id * 31L % 101;
  }
}
