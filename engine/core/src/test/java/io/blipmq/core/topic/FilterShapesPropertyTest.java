package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.TopicName;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

final class FilterShapesPropertyTest {
  private static final List<String> LEVELS = List.of("a", "b", "", "$s", "+");

  @Test
  void findsExactlyTheFiltersThatMatch() {
    Random random = new Random(1);
    FilterShapes shapes = new FilterShapes();
    Set<String> filters = new HashSet<>();
    for (int step = 0; step < 2_000; step++) {
      String filter = levels(random, LEVELS.size());
      filter = random.nextInt(40) == 0 ? "#" : filter + (random.nextBoolean() ? "/#" : "");
      if (filters.add(filter)) {
        shapes.add(filter);
      } else {
        filters.remove(filter);
        shapes.remove(filter);
      }
      String topic = levels(random, LEVELS.size() - 1);
      assertThat(shapes.candidates(topic).stream().filter(filters::contains))
          .as("step %d, topic %s", step, topic)
          .containsExactlyInAnyOrderElementsOf(
              filters.stream().filter(one -> TopicName.matches(one, topic)).toList());
    }
  }

  @Test
  void thousandsOfFiltersOfOneShapeCostOneLookup() {
    FilterShapes shapes = new FilterShapes();
    for (int i = 0; i < 8_000; i++) {
      shapes.add("dev/" + i + "/#");
    }
    assertThat(shapes.candidates("dev/7/state")).containsExactly("dev/7/state", "dev/7/#");
  }

  private static String levels(Random random, int kinds) {
    StringJoiner name = new StringJoiner("/");
    for (int i = random.nextInt(3); i >= 0; i--) {
      name.add(LEVELS.get(random.nextInt(kinds)));
    }
    return name.toString();
  }
}
