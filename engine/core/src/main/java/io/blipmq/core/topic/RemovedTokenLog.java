package io.blipmq.core.topic;

import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.spi.Logger;
import java.util.function.LongSupplier;

/** Warns that {@link ResultTokens} were removed, at most once in ten seconds. Any thread. */
public final class RemovedTokenLog {
  private static final Logger LOG = Logger.of(RemovedTokenLog.class);
  private static final long INTERVAL_NANOS = 10_000_000_000L;

  private final LongSupplier nanos;

  @GuardedBy("this")
  private long nextNanos = Long.MIN_VALUE;

  @GuardedBy("this")
  private long leftOut;

  public RemovedTokenLog(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Reports a publish to this topic that asked for a reply to another queue's results. */
  void removedIn(String topic) {
    long before = admit();
    if (before >= 0) {
      LOG.warn(
          "event=result_token_removed topic=\"{}\" not_logged_before={} a message has the reply"
              + " headers of another queue's job, so its reply will not become that job's result;"
              + " let the job's own handler wait for the second job, and return its result",
          topic,
          before);
    }
  }

  /** Returns how many lines were left out before this one, or -1 if it is left out too. */
  private synchronized long admit() {
    long now = nanos.getAsLong();
    if (now < nextNanos) {
      leftOut++;
      return -1;
    }
    long before = leftOut;
    nextNanos = now + INTERVAL_NANOS;
    leftOut = 0;
    return before;
  }
}
