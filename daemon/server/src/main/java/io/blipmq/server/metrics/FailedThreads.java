package io.blipmq.server.metrics;

import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Reports the threads of the process that have failed while a server ran. Any thread. */
final class FailedThreads implements AutoCloseable {
  private final AtomicLong count = new AtomicLong();
  private volatile @Nullable String latest;
  private volatile Runnable unwatch = () -> {};

  void start() {
    unwatch =
        Supervisor.watch(failure -> {
          latest = Printable.of(failure.describe());
          count.incrementAndGet();
        });
  }

  long count() {
    return count.get();
  }

  /** Returns the reason for degraded health, if a thread has failed. */
  Optional<String> reason() {
    return Optional.ofNullable(latest).map(text -> text + "; restart the broker");
  }

  Optional<Finding> finding() {
    return Optional.ofNullable(latest)
        .map(text ->
            new Finding(
                "thread-failed",
                Severity.WARNING,
                "A thread of the broker has failed",
                "Some work may have stopped, because " + text + ".",
                "Restart the broker, and report the log's event=thread_failed as a bug."));
  }

  @Override
  public void close() {
    unwatch.run();
  }
}
