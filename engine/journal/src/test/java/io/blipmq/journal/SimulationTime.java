package io.blipmq.journal;

import io.blipmq.core.port.Environment;
import io.blipmq.core.port.TailLimits;
import java.time.Duration;
import java.time.Instant;
import java.util.random.RandomGenerator;

/** Time that a simulation moves; one thread. */
public final class SimulationTime {
  private static final long MAX_LEAD_NANOS = 999_999;

  private final RandomGenerator random;
  private long nanos = 1_000_000_000;
  private long millis = Instant.parse("2026-11-21T00:00:00Z").toEpochMilli();

  /** How far the broker's wall clock is ahead of the true time. */
  private long errorMillis;

  /** How far the broker's readings have moved its monotonic clock ahead of {@code nanos}. */
  private long leadNanos;

  private boolean ticks;
  private boolean jumping;
  private long changedMillis;
  private final int limitDivisor;
  private final TailLimits tails;

  public SimulationTime(RandomGenerator random) {
    this.random = random;
    limitDivisor = 1 << (random.nextBoolean() ? 0 : 7 + random.nextInt(5));
    tails =
        switch (random.nextInt(6)) {
          case 0 -> TailLimits.OFF;
          case 1 -> TailLimits.USUAL;
          case 2 -> new TailLimits(3, Long.MAX_VALUE);
          case 3 -> new TailLimits(0, Long.MAX_VALUE);
          default -> new TailLimits(2 * random.nextInt(2), 0);
        };
  }

  public long nanos() {
    return nanos;
  }

  /**
   * Makes each of the broker's readings of the monotonic clock later than the last, so that time
   * passes within a call. All readings together add less than a millisecond, the models' unit.
   */
  void tickWhenRead() {
    ticks = true;
  }

  private long readNanos() {
    if (ticks && leadNanos < MAX_LEAD_NANOS) {
      leadNanos++;
    }
    return nanos + leadNanos;
  }

  /** The true time, which the promises go by. */
  public long millis() {
    return millis;
  }

  /** What the broker's wall clock shows. */
  public long wallMillis() {
    return millis + errorMillis;
  }

  /** Whether the wall clock is ever wrong in this history. */
  public boolean jumping() {
    return jumping;
  }

  /** Returns whether the wall clock was set at or after a true time. */
  public boolean changedSince(long trueMillis) {
    return changedMillis >= trueMillis;
  }

  long errorMillis() {
    return errorMillis;
  }

  /** Sets the wall clock so far ahead of the true time. */
  void setError(long aheadMillis) {
    jumping = true;
    changedMillis = millis;
    errorMillis = aheadMillis;
  }

  /** Time passes that the monotonic clock does not count. */
  void sleep(Duration by) {
    millis += by.toMillis();
  }

  public void advance(Duration by) {
    nanos += by.toNanos();
    millis += by.toMillis();
  }

  /** With timers that run when the simulation says so. */
  public Environment environment() {
    return new Environment(
            this::readNanos,
            () -> Instant.ofEpochMilli(wallMillis()),
            random,
            true,
            true,
            limitDivisor)
        .withTails(tails);
  }
}
