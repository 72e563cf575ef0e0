package io.blipmq.core.access;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** What a worker says about the deliveries whose receipts it sends. */
public sealed interface Verdict {
  /** The messages were processed successfully. */
  record Acknowledge() implements Verdict {}

  /**
   * Processing failed, and the messages are to be delivered again.
   *
   * @param delayMillis the delay before the redelivery; negative for the group's backoff
   */
  record Retry(long delayMillis, String reason) implements Verdict {}

  /** The worker has not started on the messages. They return at once, and no attempt is counted. */
  record Release() implements Verdict {}

  /** The messages return after a delay, and no failed attempt is counted. */
  record Postpone(long delayMillis) implements Verdict {}

  /** The messages are to become dead letters. */
  record Reject(String reason) implements Verdict {}

  /**
   * The worker needs more time for the messages.
   *
   * @param time the new deadline, counted from now; empty for the group's ack deadline
   */
  record Extend(Optional<Duration> time) implements Verdict {}

  /**
   * The receipts to which a verdict could not be applied.
   *
   * @param unknown the receipts for which nothing was done
   * @param late the receipts whose messages had returned to their group
   * @param canceled the receipts that were extended, but whose workers should stop
   */
  record Outcome(List<Receipt> unknown, List<Receipt> late, List<Receipt> canceled) {}
}
