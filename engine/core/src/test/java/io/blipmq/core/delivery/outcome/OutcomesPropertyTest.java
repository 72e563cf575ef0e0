package io.blipmq.core.delivery.outcome;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.core.port.LogRecord;
import io.blipmq.core.port.Outcome;
import io.blipmq.core.port.OutcomeUpdate;
import io.blipmq.core.topic.memory.MemoryBudget;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Compares outcomes, and their replay from the journal, with an array. */
class OutcomesPropertyTest {
  private static final int OFFSETS = 5_000;

  private static Outcomes outcomes() {
    return new Outcomes(new MemoryBudget(1 << 30, 0), true);
  }

  private static void replay(Outcomes into, OutcomeUpdate update) {
    into.recover(new LogRecord.Settle(1, 1, 0, 0, List.of()).with(update), 5, 20);
  }

  @Test
  void refusedRecordsAndCheckpointsLoseNothing() {
    for (int seed = 0; seed < 100; seed++) {
      Random random = new Random(seed);
      Outcome[] model = new Outcome[OFFSETS];
      Arrays.fill(model, Outcome.ACKNOWLEDGED);
      Outcomes live = outcomes();
      Outcomes replayed = outcomes();
      for (int step = 0; step < 200; step++) {
        OutcomeUpdate underWay = random.nextInt(4) == 0 ? live.next() : null;
        int from = Math.max(0, random.nextInt(5) * 1_024 + random.nextInt(-9, 9));
        int to = Math.min(OFFSETS, from + random.nextInt(random.nextInt(20) == 0 ? 3_000 : 4));
        Outcome outcome = Outcome.of(random.nextInt(3));
        live.set(from, to, outcome);
        Arrays.fill(model, from, to, outcome);
        if (underWay != null && random.nextBoolean()) {
          live.refused();
        } else if (underWay != null) {
          replay(replayed, underWay);
        } else if (random.nextInt(50) == 0) {
          replayed = outcomes();
          replay(replayed, live.all());
        }
      }
      replay(replayed, live.next());
      for (Outcomes one : List.of(live, replayed)) {
        assertThat(LongStream.range(0, OFFSETS).mapToObj(one::get).toArray())
            .as("seed %d", seed)
            .isEqualTo(model);
      }
    }
  }

  @Test
  void aLostRecordMakesItsOffsetsUnknownUntilTheyAreSettledAgain() {
    Outcomes live = outcomes();
    Outcomes replayed = outcomes();
    live.set(1, 2, Outcome.EXPIRED);
    replay(replayed, live.next());
    live.set(7, 8, Outcome.PURGED);
    var _ = live.next();
    replay(replayed, live.next());
    replayed.set(9, 10, Outcome.ACKNOWLEDGED);
    assertThat(LongStream.of(0, 1, 7, 9).mapToObj(replayed::get))
        .containsExactly(
            Outcome.ACKNOWLEDGED, Outcome.EXPIRED, Outcome.FORGOTTEN, Outcome.ACKNOWLEDGED);
  }

  @Test
  void memoryIsBoundedAndNothingForgottenCountsAsAcknowledged() {
    for (long gap : new long[] {2, 700, 50_000}) {
      var budget = new MemoryBudget(160_000, 0);
      var outcomes = new Outcomes(budget, true);
      LongStream.range(0, 20_000)
          .forEach(i -> outcomes.set(i * gap, i * gap + 1, Outcome.FILTERED));
      assertThat(budget.usedBytes()).isBetween(5_000L, 10_000L);
      assertThat(LongStream.range(0, 20_000).mapToObj(i -> outcomes.get(i * gap)).distinct())
          .containsExactly(Outcome.FORGOTTEN, Outcome.FILTERED);
      assertThat(outcomes.get(19_990 * gap + 1)).isEqualTo(Outcome.ACKNOWLEDGED);
      outcomes.release();
      assertThat(budget.usedBytes()).isZero();
    }
  }
}
