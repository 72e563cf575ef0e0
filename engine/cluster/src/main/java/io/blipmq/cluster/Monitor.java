package io.blipmq.cluster;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A lock with a condition to wait on. A waiting thread releases this lock, and must hold no other.
 */
interface Monitor {
  /** Runs an action under the lock. */
  <T> T locked(Supplier<T> action);

  /** Makes all waiting threads check their conditions again. */
  void wake();

  /** Repeats an attempt under the lock, after each wake-up, until it returns a value. */
  default <T> T await(Supplier<Optional<T>> attempt) {
    return await(attempt, Long.MAX_VALUE).orElseThrow();
  }

  /** Like {@link #await(Supplier)}, but returns empty after the timeout. */
  <T> Optional<T> await(Supplier<Optional<T>> attempt, long nanos);

  /** Waits until a condition is true. */
  default void until(BooleanSupplier condition) {
    until(condition, Long.MAX_VALUE);
  }

  /** Waits until a condition is true or the time is up; returns the condition. */
  default boolean until(BooleanSupplier condition, long nanos) {
    return await(() -> condition.getAsBoolean() ? Optional.of(true) : Optional.empty(), nanos)
        .isPresent();
  }

  /** Waits until a future is complete or the time is up. */
  default void untilDone(CompletableFuture<?> future, long nanos) {
    var _ = future.whenComplete((ignored, failure) -> change(() -> {}));
    until(future::isDone, nanos);
  }

  /** Makes a change under the lock, and wakes the waiting threads. */
  default void change(Runnable change) {
    locked(() -> {
      change.run();
      wake();
      return this;
    });
  }
}
