package io.blipmq.core.subscription;

import org.jspecify.annotations.Nullable;

/**
 * The failure history of a message. Most messages never need one. Guarded by the subscription's
 * lock.
 *
 * <p>The broker cannot see which of a dead worker's messages killed it. So a message that was held
 * by {@value #LOSSES_OF_A_SUSPECT} workers when they were lost becomes a <i>suspect</i>, and is
 * delivered alone from then on. A lost worker counts against a message only if the message was
 * already a suspect.
 */
final class Attempts {
  private static final int LOSSES_OF_A_SUSPECT = 2;

  /** Negative acknowledgements and missed deadlines; these count against the retry limit. */
  int failures;

  /** How many workers were lost while they held the message. */
  int losses;

  /** How many workers were lost while they held only this message, as a suspect. */
  int blames;

  /** Whether an ack deadline has passed, so that a late acknowledgement may still arrive. */
  boolean overdue;

  /** The end of the extension that a consumer asked for, on the monotonic clock; null if none. */
  @Nullable Long extendedToNanos;

  /** Whether the journal says that an embedded consumer is running the message. */
  boolean running;

  /** Whether {@link AttemptStore} has an entry for the message. */
  boolean stored;

  boolean isSuspect() {
    return losses >= LOSSES_OF_A_SUSPECT;
  }

  /** Counts a worker that was lost with the message; {@code alone} if it ran as a suspect. */
  void workerLost(boolean alone) {
    blames += alone ? 1 : 0;
    losses++;
  }
}
