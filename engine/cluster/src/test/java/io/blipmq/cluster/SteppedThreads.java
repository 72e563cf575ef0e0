package io.blipmq.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** A node on the test's thread. A wait with a timeout moves the clock; only other waits block. */
final class SteppedThreads implements NodeThreads, Monitor {
  /** Runs the threads that the node starts. */
  Executor executor = Runnable::run;

  /** Stands for other threads in each wait with a timeout. */
  Runnable duringWait = () -> {};

  private static final long START_NANOS = Duration.ofDays(1).toNanos();

  private final Monitor real = new SystemThreads().monitor();
  private Duration elapsed = Duration.ZERO;
  private volatile boolean woken;

  void advance(Duration time) {
    elapsed = elapsed.plus(time);
    assertThat(elapsed).as("the node waits forever").isLessThan(Duration.ofHours(1));
  }

  Duration elapsed() {
    return elapsed;
  }

  @Override
  public void start(String name, Runnable body) {
    executor.execute(body);
  }

  @Override
  public Monitor monitor() {
    return this;
  }

  @Override
  public long nanos() {
    return START_NANOS + elapsed.toNanos();
  }

  @Override
  public InstantSource wall() {
    return InstantSource.fixed(Instant.EPOCH);
  }

  @Override
  public <T> T locked(Supplier<T> action) {
    return real.locked(action);
  }

  @Override
  public void wake() {
    woken = true;
    real.wake();
  }

  @Override
  public <T> Optional<T> await(Supplier<Optional<T>> attempt, long timeoutNanos) {
    if (timeoutNanos == Long.MAX_VALUE) {
      return real.await(attempt, timeoutNanos);
    }
    woken = false;
    Optional<T> result = attempt.get();
    if (result.isEmpty()) {
      duringWait.run();
      result = woken ? attempt.get() : result;
    }
    if (result.isEmpty()) {
      advance(Duration.ofNanos(timeoutNanos));
    }
    return result;
  }
}
