package io.blipmq.core.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.Engine;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ProducerDeduplicationPropertyTest {
  @Test
  void eachSequenceIsStoredOnceInAnyOrder() {
    Engine engine = Engine.journaled();
    Random random = new Random(1);
    Set<List<Integer>> stored = new HashSet<>();
    for (int step = 1; step <= 2_000; step++) {
      int producer = 1 + random.nextInt(200);
      int sequence = random.nextInt(6);
      long expected = stored.add(List.of(producer, sequence)) ? stored.size() - 1 : -1;
      assertThat(engine.publishAs(producer, sequence, "t", "x").confirmed().offset())
          .as("step " + step)
          .isEqualTo(expected);
      if (step % 300 == 0) {
        engine = engine.restart();
      }
    }
  }
}
