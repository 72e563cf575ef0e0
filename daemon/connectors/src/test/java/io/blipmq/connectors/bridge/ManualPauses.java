package io.blipmq.connectors.bridge;

import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** The end of a background task. Each timed wait for it lasts until the test resumes the task. */
final class ManualPauses extends CompletableFuture<String> {
  private final BlockingQueue<Duration> begun = new LinkedBlockingQueue<>();
  private final Semaphore resumed = new Semaphore(0);

  @Override
  public String get(long timeout, TimeUnit unit) throws InterruptedException, TimeoutException {
    begun.add(Duration.ofNanos(unit.toNanos(timeout)));
    resumed.acquire();
    throw new TimeoutException();
  }

  /** Waits until the task pauses, and returns the time that it asked for. */
  Duration awaitPause() throws InterruptedException {
    return begun.take();
  }

  void resume() {
    resumed.release();
  }

  /** Lets the task run until its next pause. */
  Duration step() throws InterruptedException {
    resume();
    return awaitPause();
  }

  void end() {
    complete("");
    resumed.release(1_000);
  }
}
