package io.blipmq.connectors.group;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Timed waits for a connector's own threads, which are never interrupted. Stateless. */
public final class Waits {
  private Waits() {}

  /** Waits until the future completes, normally or not, or until the time has passed. */
  public static void atMost(Duration time, Future<?> future) {
    try {
      future.get(TimeUnit.NANOSECONDS.convert(time), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException e) {
      // A failure or a timeout also ends the wait.
    } catch (InterruptedException e) {
      throw new IllegalStateException("a connector's thread was interrupted", e);
    }
  }
}
