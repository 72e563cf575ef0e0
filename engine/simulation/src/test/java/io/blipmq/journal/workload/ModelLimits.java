package io.blipmq.journal.workload;

import io.blipmq.api.GroupSettings;
import io.blipmq.core.delivery.DeliveryRate;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The model of a queue's rate limit and running limit; 0 means no limit. */
final class ModelLimits {
  private static final long TOLERANCE_MILLIS = DeliveryRate.TOLERANCE_NANOS / 1_000_000 + 1;

  private final JobQueue queue;
  int maxRunning;
  long intervalMillis;

  /** The true time before which nothing may be delivered. */
  long earliestMillis;

  /** The monotonic time of the last delivery or start. */
  private long lastMillis;

  /** The latest record of leases, which postpones the next delivery for as long as it takes. */
  private CompletableFuture<?> record = CompletableFuture.completedFuture(null);

  ModelLimits(JobQueue queue) {
    this.queue = queue;
  }

  GroupSettings settings() {
    return GroupSettings.unchanged()
        .withMaxRunning(maxRunning)
        .withRateLimit(intervalMillis == 0 ? 0 : 1, Duration.ofMillis(Math.max(1, intervalMillis)));
  }

  /** Notes that the broker may have counted a delivery. */
  void counted() {
    lastMillis = queue.nowMillis();
  }

  void recording(CompletableFuture<?> leases) {
    record = leases.whenComplete((_, _) -> counted());
  }

  void restarted() {
    record = CompletableFuture.completedFuture(null);
    counted();
  }

  void delivered(ModelJob job) {
    long now = queue.world.time().millis();
    long held = queue.copies.stream().filter(copy -> copy.is(Phase.HELD)).count();
    queue.world.check(maxRunning == 0 || held < maxRunning, "%s exceeds max_running", job);
    queue.world.check(now >= earliestMillis, "%s exceeds rate_limit", job);
    // A delivery may come early only to make up for a late one, so the tolerance does not add up.
    earliestMillis = Math.max(earliestMillis, now - TOLERANCE_MILLIS) + intervalMillis;
    counted();
  }

  boolean mayHoldBack() {
    return (intervalMillis > 0
            && (!record.isDone()
                || queue.nowMillis() <= lastMillis + intervalMillis + JobQueue.SLACK_MILLIS))
        || (maxRunning > 0
            && queue.copies.stream().filter(copy -> copy.may(Phase.HELD)).count() >= maxRunning);
  }
}
