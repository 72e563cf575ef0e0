package io.blipmq.core.registry;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.Engine;
import io.blipmq.core.registry.LightTable.Row;
import io.blipmq.core.topic.LightTopic;
import io.blipmq.core.topic.arrival.ArrivalClock;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The table against a sorted map, while it grows and shrinks. */
final class LightTablePropertyTest {
  /** UTF-8 sorts the last two in the other order. */
  private static final List<String> PREFIXES = List.of("t/", "tür/", "t\uD83D\uDE00/", "t\uFF21/");

  private final ArrivalClock clock = Engine.inMemory().services().arrivals();
  private final LightTable table = new LightTable(1);
  private final TreeMap<String, Row> model = new TreeMap<>();

  /** The mask makes hashes collide, at the end of the index too. */
  @ParameterizedTest
  @ValueSource(ints = {0, -8, -256})
  void findsAndSortsItsRows(int mask) {
    var random = new SplittableRandom(mask);
    for (int step = 0; step < 20_000; step++) {
      String name = PREFIXES.get(random.nextInt(PREFIXES.size())) + random.nextInt(100);
      byte[] bytes = name.getBytes(UTF_8);
      int hash = table.hash(bytes) | mask;
      Row row = table.get(bytes, hash);
      assertThat(row).isSameAs(model.get(name));
      boolean growing = step / 2_500 % 2 == 0;
      if (row == null && growing) {
        row = new Row(new LightTopic(clock));
        row.topic.begin(bytes, 0, 0, 0);
        table.add(row, hash);
        model.put(name, row);
      } else if (row != null && (!growing || random.nextBoolean())) {
        table.remove(model.remove(name));
      }
      if (random.nextInt(50) == 0) {
        table.shrink();
        List<String> names = new ArrayList<>();
        table.from(name).forEachRemaining(entry -> names.add(entry.getKey()));
        assertThat(names).containsExactlyElementsOf(model.tailMap(name).keySet());
      }
      assertThat(table.size()).isEqualTo(model.size());
    }
  }
}
