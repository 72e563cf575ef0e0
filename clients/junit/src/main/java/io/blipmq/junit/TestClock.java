package io.blipmq.junit;

import io.blipmq.core.port.Environment;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/**
 * The clock of a test's broker, which stands still until the test advances it. It drives times to
 * live, delays, ack deadlines, retry backoff and retention. Connection timeouts and the timeouts of
 * the test's own calls, such as {@code receive(Duration)}, still use real time. Instances are
 * thread-safe.
 */
public final class TestClock {
  /** A longer advance takes longer steps instead of more of them. */
  private static final int MAX_STEPS = 10_000;

  private static final long START_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final AtomicLong movedMillis = new AtomicLong();
  private final Runnable timers;

  /**
   * Creates a stopped clock.
   *
   * @param timers runs the broker's due timers
   */
  TestClock(Runnable timers) {
    this.timers = timers;
  }

  /**
   * Advances the clock, and returns when the broker has done all the work that became due. This
   * includes follow-up work within the same period, such as a retry whose backoff began with an
   * expired ack deadline.
   *
   * @param by the time to advance by, truncated to milliseconds
   * @throws IllegalArgumentException if the time is less than one millisecond
   */
  public synchronized void advance(Duration by) {
    long left = by.toMillis();
    if (left < 1) {
      throw new IllegalArgumentException("can't advance by " + by + "; use 1 ms or more");
    }
    long step = Math.ceilDiv(left, MAX_STEPS);
    while (left > 0) {
      long next = Math.min(step, left);
      movedMillis.addAndGet(next);
      timers.run();
      left -= next;
    }
  }

  /** Messages get their creation time from the system clock, so this wall clock builds on it. */
  Environment environment() {
    return Environment.stopped(
        () -> START_NANOS + TimeUnit.MILLISECONDS.toNanos(movedMillis.get()),
        () -> Instant.now().plusMillis(movedMillis.get()),
        new WithoutJitter());
  }

  /** Random numbers without jitter, so that a retry is due exactly after its backoff. */
  private static final class WithoutJitter implements RandomGenerator {
    @Override
    public long nextLong() {
      return ThreadLocalRandom.current().nextLong();
    }

    @Override
    public double nextDouble() {
      return 0;
    }
  }
}
