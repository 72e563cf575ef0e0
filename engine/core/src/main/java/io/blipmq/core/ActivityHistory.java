package io.blipmq.core;

import io.blipmq.api.BrokerStats;
import io.blipmq.api.internal.GuardedBy;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The broker's activity in the last hour, in steps of ten seconds, as a ring of fixed size. Written
 * by {@link Maintenance}, read by any thread. A step without a sample, for example while the
 * machine slept, is a gap.
 */
public final class ActivityHistory {
  public static final Duration STEP = Duration.ofSeconds(10);

  private static final int STEPS = 360;
  private static final double MILLIS = 1e3;

  private final @Nullable Step[] ring = new Step[STEPS];

  @GuardedBy("this")
  private @Nullable Step open;

  @GuardedBy("this")
  private long openMillis;

  @GuardedBy("this")
  private long openPublished;

  @GuardedBy("this")
  private long openDelivered;

  @GuardedBy("this")
  private long openDropped;

  /**
   * One step of ten seconds.
   *
   * @param number the number of steps since 1970
   * @param published messages per second
   * @param delivered messages per second
   * @param dropped messages per second
   * @param lag the unsettled messages at its beginning
   * @param memoryBytes the memory in use at its beginning
   */
  public record Step(
      long number, double published, double delivered, double dropped, long lag, long memoryBytes) {
    public Instant start() {
      return Instant.ofEpochMilli(number * STEP.toMillis());
    }
  }

  /** Whether a new step has begun, so that {@link #note} should be called. */
  synchronized boolean isDue(long nowMillis) {
    return open == null || open.number() != nowMillis / STEP.toMillis();
  }

  /** Completes the open step and begins the next one. */
  synchronized void note(long nowMillis, BrokerStats stats, long lag) {
    long number = nowMillis / STEP.toMillis();
    Step before = open;
    if (before != null && number == before.number() + 1) {
      // Samples come about once a second, not exactly at the beginning of a step.
      double seconds = (nowMillis - openMillis) / MILLIS;
      ring[(int) (before.number() % STEPS)] =
          new Step(
              before.number(),
              (stats.published() - openPublished) / seconds,
              (stats.delivered() - openDelivered) / seconds,
              (stats.dropped() - openDropped) / seconds,
              before.lag(),
              before.memoryBytes());
    }
    open = new Step(number, 0, 0, 0, lag, stats.memoryBytes());
    openMillis = nowMillis;
    openPublished = stats.published();
    openDelivered = stats.delivered();
    openDropped = stats.dropped();
  }

  /** Returns the completed steps, oldest first; a gap is an empty element. */
  public synchronized List<Optional<Step>> steps() {
    List<Optional<Step>> steps = new ArrayList<>();
    long end = open == null ? 0 : open.number();
    for (long number = Math.max(0, end - STEPS); number < end; number++) {
      long wanted = number;
      Optional<Step> step =
          Optional.ofNullable(ring[(int) (number % STEPS)])
              .filter(known -> known.number() == wanted);
      if (step.isPresent() || !steps.isEmpty()) {
        steps.add(step);
      }
    }
    return steps;
  }
}
