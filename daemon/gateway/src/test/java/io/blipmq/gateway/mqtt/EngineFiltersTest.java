package io.blipmq.gateway.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.TopicName;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class EngineFiltersTest {
  @Test
  void anIntersectionMatchesWhatBothFiltersMatch() {
    List<String> filters = new ArrayList<>(names(List.of("a", "b", "+"), 2));
    List.copyOf(filters).forEach(filter -> filters.add(filter + "/#"));
    filters.addAll(List.of("#", "$s/#", "/#", "/a"));
    List<String> topics = names(List.of("a", "b", "$s", ""), 3);
    for (String one : filters) {
      for (String other : filters) {
        Optional<String> both = EngineFilters.intersection(one, other).map(TopicName::checkPattern);
        assertThat(
                topics.stream()
                    .filter(t -> both.isPresent() && TopicName.matches(both.get(), t))
                    .toList())
            .as("%s and %s", one, other)
            .isEqualTo(
                topics.stream()
                    .filter(t -> TopicName.matches(one, t) && TopicName.matches(other, t))
                    .toList());
      }
    }
  }

  private static List<String> names(List<String> levels, int depth) {
    List<String> all = new ArrayList<>(levels);
    if (depth > 1) {
      for (String rest : names(levels, depth - 1)) {
        levels.forEach(first -> all.add(first + "/" + rest));
      }
    }
    all.remove("");
    return all;
  }
}
