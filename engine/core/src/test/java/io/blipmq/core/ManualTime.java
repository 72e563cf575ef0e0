package io.blipmq.core;

import io.blipmq.core.port.Environment;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.atomic.AtomicLong;
import java.util.random.RandomGenerator;

/** Time that a test moves by hand, and randomness from a seed. Any thread. */
public final class ManualTime {
  private final AtomicLong nanos = new AtomicLong(1_000_000_000);
  private final AtomicLong millis =
      new AtomicLong(Instant.parse("2026-11-21T00:00:00Z").toEpochMilli());
  private final RandomGenerator random;
  private volatile long tickNanos;

  public ManualTime(long seed) {
    random = new java.util.Random(seed);
  }

  public Environment environment() {
    return new Environment(() -> nanos.addAndGet(tickNanos), this::wall, random, true, true);
  }

  /** Makes each reading of the monotonic clock later than the last, as on a real machine. */
  public void tickWhenRead() {
    tickNanos = 1;
  }

  public Instant wall() {
    return Instant.ofEpochMilli(millis.get());
  }

  /** Both clocks go on. */
  public void advance(Duration by) {
    nanos.addAndGet(by.toNanos());
    millis.addAndGet(by.toMillis());
  }

  /** Only the wall clock jumps, as when somebody sets it. */
  public void jumpWall(Duration by) {
    millis.addAndGet(by.toMillis());
  }
}
