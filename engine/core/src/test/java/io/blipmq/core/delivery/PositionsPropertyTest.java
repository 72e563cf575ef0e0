package io.blipmq.core.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.delivery.attempt.Attempts;
import io.blipmq.core.delivery.attempt.RetrySchedule;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Compares the compact collections with the standard ones. */
final class PositionsPropertyTest {
  private final Random random = new Random(7);
  private final TreeSet<Long> model = new TreeSet<>();

  private long ceiling(long offset) {
    return Objects.requireNonNullElse(model.ceiling(offset), Long.MAX_VALUE);
  }

  @Test
  void aSetFindsNeighborsAndRuns() {
    var set = new OffsetSet();
    for (int step = 0; step < 20_000; step++) {
      long offset = random.nextInt(300);
      boolean filling = step / 2_000 % 2 == 0;
      if (filling && model.add(offset)) {
        set.add(offset);
      } else if (!filling && model.remove(offset)) {
        set.remove(offset);
      }
      long probe = random.nextInt(-1, 330);
      assertThat(set.ceiling(probe)).isEqualTo(ceiling(probe));
      assertThat(set.floor(probe)).isEqualTo(Objects.requireNonNullElse(model.floor(probe), -1L));
      assertThat(set.endOfRun(probe, 400))
          .isEqualTo(
              LongStream.range(probe, 400)
                  .filter(at -> !model.contains(at))
                  .findFirst()
                  .orElseThrow());
    }
  }

  @Test
  void runsStaySortedWhereverOffsetsAreAdded() {
    var runs = new OffsetRuns();
    for (int step = 0; step < 20_000; step++) {
      if (model.isEmpty() || random.nextInt(4) > step / 500 % 3) {
        long offset = random.nextInt(400);
        model.add(offset);
        runs.add(offset);
      } else {
        assertThat(runs.first()).isEqualTo(model.pollFirst());
        runs.removeFirst();
      }
      long probe = random.nextInt(420);
      assertThat(runs.ceiling(probe)).isEqualTo(ceiling(probe));
    }
  }

  @Test
  void aScheduleOrdersDueRetriesByOffset() {
    var schedule = new RetrySchedule();
    var all = new TreeMap<Long, Attempts>();
    for (int step = 0; step < 5_000; step++) {
      long now = step;
      long offset = random.nextInt(200);
      if (all.containsKey(offset)) {
        schedule.remove(all.remove(offset));
      } else {
        var retry = new Attempts(offset);
        long due = now + random.nextInt(500);
        for (int i = random.nextInt(50); i > 0; i--) {
          retry.failed();
        }
        all.put(offset, retry);
        schedule.add(retry, due, random.nextBoolean());
      }
      schedule.advance(now);
      List<Attempts> waiting = all.values().stream().filter(one -> one.dueNanos() > now).toList();
      assertThat(schedule.firstDue())
          .isEqualTo(
              all.values().stream()
                  .filter(one -> one.dueNanos() <= now)
                  .mapToLong(one -> one.offset)
                  .min()
                  .orElse(Long.MAX_VALUE));
      assertThat(schedule.nextNanos())
          .isEqualTo(
              waiting.stream().mapToLong(one -> one.dueNanos()).min().orElse(Long.MAX_VALUE));
      assertThat(schedule.maxFailures())
          .isEqualTo(waiting.stream().mapToInt(one -> one.failures()).max().orElse(0));
    }
  }
}
