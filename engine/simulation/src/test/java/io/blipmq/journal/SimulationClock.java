package io.blipmq.journal;

import java.time.Duration;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;

/**
 * Makes the wall clock of every third history jump by a month, in both directions, while the broker
 * runs and while it is down. Every message stays owed, so one that expires or is held back because
 * of a jump breaks a promise.
 */
final class SimulationClock {
  private static final long MONTH_MILLIS = Duration.ofDays(30).toMillis();

  /** No delay is longer, so none that a jump forward ends is early. */
  private static final Duration LONGEST_DELAY = Duration.ofSeconds(31);

  private final SimulationTime time;
  private final SplittableRandom random;

  /** After a life has ended with a clock that is behind, a correction would count as downtime. */
  private boolean staysBehind;

  SimulationClock(SimulationTime time, long seed) {
    this.time = time;
    this.random = new SplittableRandom(seed);
    // The other histories meet each deadline to the nanosecond.
    if (seed % 4 != 0) {
      time.tickWhenRead();
    }
    if (seed % 3 == 2) {
      time.setError(random.nextInt(-1, 2) * MONTH_MILLIS);
    }
  }

  /** The machine may boot with a clock that is behind. */
  void boot(int life) {
    staysBehind |= life > 0 && time.errorMillis() < 0;
    if (time.jumping() && life > 0 && time.errorMillis() == 0 && random.nextBoolean()) {
      SimulationTrace.say("the clock boots a month behind");
      time.setError(-MONTH_MILLIS);
    }
  }

  /**
   * Now and then corrects a wrong clock, or sets a right one back.
   *
   * @param record lets the broker record the jump; false if it has ended before
   */
  void step(BooleanSupplier record) {
    if (!time.jumping() || staysBehind || random.nextInt(60) != 0) {
      return;
    }
    long before = time.errorMillis();
    time.setError(before == 0 ? -MONTH_MILLIS : 0);
    time.sleep(LONGEST_DELAY);
    SimulationTrace.say("the clock jumps by %d ms", time.errorMillis() - before);
    if (!record.getAsBoolean() && before < 0) {
      // The next start could not tell a correction that was never recorded from downtime.
      time.setError(before);
    }
  }
}
