package io.blipmq.core.access;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What a worker says about the deliveries whose receipts it sends. */
public sealed interface Verdict {
  /** They are done. */
  record Acknowledge() implements Verdict {}

  /**
   * They have failed, and are to be delivered again.
   *
   * @param delayMillis how long they wait first; negative for the group's backoff
   */
  record Retry(long delayMillis, String reason) implements Verdict {}

  /** The worker has not started on them; they go back at once, and that is no attempt. */
  record Release() implements Verdict {}

  /** They are to become dead letters. */
  record Reject(String reason) implements Verdict {}

  /**
   * They need more time.
   *
   * @param time from now on; empty for the group's ack deadline
   */
  record Extend(Optional<Duration> time) implements Verdict {}

  /**
   * What a verdict could not do.
   *
   * @param unknown the receipts for which nothing was done
   * @param late the receipts whose messages had returned to their group
   */
  record Outcome(List<Receipt> unknown, List<Receipt> late) {}
}
