package io.blipmq.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.core.BrokerConfig;
import io.blipmq.journal.workload.ConfirmedChangesWorkload;
import io.blipmq.testkit.Sizes;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Many short lives of a broker with the default policy, of which about half end with a power cut.
 * No model may lose anything that was confirmed. {@code -Dblipmq.seed=N} replays one history.
 */
@Tag("expects:backlog_unreadable")
@Tag("expects:journal_check_failed")
@Tag("expects:journal_close_failed")
@Tag("expects:journal_damaged")
@Tag("expects:journal_failed")
@Tag("expects:journal_messages_lost")
@Tag("expects:journal_read_failed")
@Tag("expects:journal_reclaim_failed")
@Tag("expects:messages_lost")
final class PowerCutSimulationTest {
  private static final int HISTORIES = Sizes.count(20, 10_000);
  private static final int LIVES = 25;
  private static final int STEPS = 12;
  private static final SimulationPlan PLAN =
      new SimulationPlan(
          EmbeddedOptions.DEFAULT_FSYNC.toString(),
          16_384,
          0,
          4 << 20,
          LIVES,
          STEPS,
          0,
          false,
          BrokerConfig.DEFAULT_HISTORY_AGE);

  @Test
  void keepsEverythingThatWasConfirmed() {
    assertThat(PLAN.worth()).isEqualTo(Durability.SYNCED);
    SimulationThread.runAll(() -> SimulationTrace.seeds(HISTORIES).forEach(this::run));
  }

  private void run(long seed) {
    try {
      SimulationThread.history(() -> {
        var simulation = new Simulation(PLAN, seed);
        var random = new Random(seed);
        Runnable answered =
            () -> {
              // No later sync can then hide an answer that came too early.
              if (simulation.life() < LIVES - 1 && random.nextBoolean()) {
                simulation.disk().endAfter(0);
              }
            };
        simulation.clients().add(new ConfirmedChangesWorkload(simulation, random, answered));
        simulation.run(-1);
      });
    } catch (RuntimeException | AssertionError e) {
      throw new AssertionError("-Dblipmq.seed=" + seed + ": " + e.getMessage(), e);
    }
  }
}
