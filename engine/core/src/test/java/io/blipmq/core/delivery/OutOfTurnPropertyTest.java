package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.StartPosition;
import io.blipmq.core.Engine;
import io.blipmq.core.access.GroupAccess;
import io.blipmq.core.admin.LocalCaller;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Messages are taken and discarded out of turn; a set of the waiting offsets is the model. */
final class OutOfTurnPropertyTest {
  private static final Leases.Terms TERMS = new Leases.Terms("tests", Duration.ZERO, lease -> {});

  private static GroupAccess group(Engine engine) {
    return engine
        .broker
        .access(LocalCaller.BROKER)
        .openGroup("t", "g", new StartPosition.Earliest());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void agreesWithTheModel(boolean journaled) {
    for (int seed = 0; seed < 60; seed++) {
      run(journaled ? Engine.journaled() : Engine.inMemory(), seed);
    }
  }

  private static void run(Engine engine, int seed) {
    Random random = new Random(seed);
    GroupAccess group = group(engine);
    Leases leases = group.leases(TERMS);
    TreeSet<Long> waiting = new TreeSet<>();
    List<Lease> held = new ArrayList<>();
    long end = 0;
    for (int step = 0; step < 200; step++) {
      long at = Math.max(0, end - 1 - random.nextInt(12));
      int action = random.nextInt(9);
      if (action < 3) {
        engine.publish("t", "m");
        waiting.add(end++);
      } else if (action == 3) {
        List<Lease> taken = leases.take("a", 1, Leases.Filter.ALL);
        assertThat(taken.isEmpty() ? null : taken.getFirst().offset())
            .as("seed %d", seed)
            .isEqualTo(waiting.pollFirst());
        held.addAll(taken);
      } else if (action < 6) {
        Lease lease = leases.takeAt("b", at, Message.of("m"));
        assertThat(lease != null).as("seed %d", seed).isEqualTo(waiting.remove(at));
        held.addAll(lease == null ? List.of() : List.of(lease));
      } else if (action == 6) {
        var range = waiting.subSet(at, at + 2);
        assertThat(group.discardWaiting(at, at + 2)).as("seed %d", seed).isEqualTo(range.size());
        range.clear();
      } else if (!held.isEmpty()) {
        Lease lease = held.remove(random.nextInt(held.size()));
        if (action == 7) {
          assertThat(leases.acknowledge(List.of(lease))).isOne();
        } else {
          leases.giveBack(List.of(lease));
          waiting.add(lease.offset());
        }
      }
      assertThat(offsets(group.waitingRanges()))
          .as("seed %d", seed)
          .isEqualTo(List.copyOf(waiting));
      assertThat(group.waiting()).as("seed %d", seed).isEqualTo(waiting.size());
      assertThat(group.lag()).as("seed %d", seed).isEqualTo(waiting.size() + held.size());
      assertThat(group.lastWaiting(0, at + 1))
          .isEqualTo(Objects.requireNonNullElse(waiting.floor(at), -1L));
    }
  }

  private static List<Long> offsets(List<Long> ranges) {
    List<Long> offsets = new ArrayList<>();
    for (int i = 0; i < ranges.size(); i += 2) {
      LongStream.range(ranges.get(i), ranges.get(i + 1)).forEach(offsets::add);
    }
    return offsets;
  }

  @Test
  void settledRangesCountAsState() {
    Engine engine = Engine.journaled();
    GroupAccess group = group(engine);
    long before = engine.broker.budget().state().usedBytes();
    for (int i = 0; i < 2_048; i += 2) {
      engine.publish("t", "kept");
      engine.publish("t", "gone");
      group.discardWaiting(i + 1, i + 2);
    }
    assertThat(engine.broker.budget().state().usedBytes() - before).isEqualTo(1_024 * 96);
    group.discardWaiting(0, 2_048);
    assertThat(engine.broker.budget().state().usedBytes()).isEqualTo(before);
  }
}
