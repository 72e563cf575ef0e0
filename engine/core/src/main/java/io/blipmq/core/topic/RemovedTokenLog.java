package io.blipmq.core.topic;

import io.blipmq.api.internal.LineBudget;
import io.blipmq.api.spi.Logger;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Warns that {@link ResultTokens} were removed, at most once in ten seconds. Any thread. */
public final class RemovedTokenLog {
  private static final Logger LOG = Logger.of(RemovedTokenLog.class);

  private final LineBudget budget;

  public RemovedTokenLog(LongSupplier nanos) {
    this.budget = new LineBudget(nanos, 1, Duration.ofSeconds(10));
  }

  /** Reports a publish to this topic that asked for a reply to another queue's results. */
  void removedIn(String topic) {
    long before = budget.take();
    if (before >= 0) {
      LOG.warn(
          "event=result_token_removed topic=\"{}\" not_logged_before={} a message has the reply"
              + " headers of another queue's job, so its reply will not become that job's result;"
              + " let the job's own handler wait for the second job, and return its result",
          topic,
          before);
    }
  }
}
