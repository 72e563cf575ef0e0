package io.blipmq.core.delivery;

/**
 * The state of an {@link UnackedMessage}, which determines the collections that it is in. Only
 * {@link UnackedMessages#move} changes it, and {@link EntryInvariants} checks the result.
 */
enum EntryState {
  /** In no queue, within one operation: the entry is new, or between two other states. */
  UNQUEUED,
  /** The entry is being created for a message that is in flight in {@link InFlightRuns}. */
  IN_RUN,
  /** Kept by the overflow policy, and never delivered; in the cursor's {@code held} queue. */
  HELD,
  /** Taken out of turn and given back; in no queue until the backlog reaches it. */
  AHEAD,
  /** Goes to the next consumer that may take it; in its key's lane, or else in {@code returned}. */
  PENDING,
  /** In its consumer's {@link AckDeadlines}, and in flight in its key's lane. */
  IN_FLIGHT,
  /** Blocks its key, within one operation, while {@link Redeliveries} decides what follows. */
  RETURNED,
  /** Blocks its key until its timer fires. */
  BACKOFF,
  /** Blocks its key, and waits in {@link WaitingSuspects} for an idle worker. */
  SET_ASIDE,
  /** Blocks its key until its dead letter is stored. */
  DEAD,
  /** The entry is out of use, because its message waits as a position. */
  DEFERRED,
  /** The entry is out of use. It may stay in {@code returned} until a poll skips it. */
  SETTLED;

  /** Returns whether later messages with the same key wait for an entry that nobody holds. */
  boolean blocksKey() {
    return awaitsRetry() || this == DEAD;
  }

  /** Returns whether the message waits for a time or for an idle worker. */
  boolean awaitsRetry() {
    return this == RETURNED || this == BACKOFF || this == SET_ASIDE;
  }

  /** Returns whether the message is still to be delivered, and no consumer has it. */
  boolean isWaiting() {
    return awaitsRetry() || this == UNQUEUED || this == HELD || this == AHEAD || this == PENDING;
  }
}
