package io.blipmq.journal.workload;

import io.blipmq.journal.SimulationWorld;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** Gives a broker time for work that is due, because it does such work in paced rounds. */
final class Overdue {
  /** The broker repeats a failed read after 30 seconds. */
  private static final int PATIENCE_SECONDS = 35;

  private static final int STEPS_PER_SECOND = 50;
  private static final Duration STEP = Duration.ofSeconds(1).dividedBy(STEPS_PER_SECOND);

  private List<String> problems = List.of();

  private Overdue() {}

  /**
   * Fails the history unless the problems go away soon, or the broker lacks the room to solve them.
   * Returns whether they have gone.
   */
  static boolean check(SimulationWorld world, Supplier<List<String>> problems) {
    var overdue = new Overdue();
    overdue.await(world, problems, 2);
    if (!overdue.problems.isEmpty()
        && world.afterShortage(() -> overdue.await(world, problems, PATIENCE_SECONDS))) {
      // A leader that is cut off gets no answer to this, and owes nothing.
      world.sync();
      world.check(overdue.problems.isEmpty(), "%s", String.join("; ", overdue.problems));
    }
    return overdue.problems.isEmpty();
  }

  private void await(SimulationWorld world, Supplier<List<String>> current, int seconds) {
    int left = seconds;
    do {
      passSecond(world);
      problems = current.get();
    } while (!problems.isEmpty() && --left > 0);
  }

  /** The timer starts each batch of reads, so it runs often for as long as the broker reads. */
  private static void passSecond(SimulationWorld world) {
    boolean reading = false;
    for (int left = STEPS_PER_SECOND; left > 0; ) {
      int steps = reading || left == STEPS_PER_SECOND ? 1 : left;
      world.advance(STEP.multipliedBy(steps));
      left -= steps;
      reading = world.stepReading();
      world.runUntil(() -> false);
    }
  }
}
