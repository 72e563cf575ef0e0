package io.blipmq.core.subscription;

import org.jspecify.annotations.Nullable;

/**
 * What has gone wrong with a message so far. Most messages never have one. Guarded by the
 * subscription's lock.
 *
 * <p>The broker cannot see which of a dead worker's messages killed it. So a message that was with
 * {@value #LOSSES_OF_A_SUSPECT} lost workers becomes a <i>suspect</i>, and is delivered alone from
 * then on. Only a worker that is lost with a suspect is blamed on the message.
 */
final class Attempts {
  private static final int LOSSES_OF_A_SUSPECT = 2;

  /** Negative acknowledgements and passed deadlines: what the group's retries count. */
  int failures;

  /** Workers that were lost while they had the message. */
  int losses;

  /** Workers that were lost while they had the message as a suspect. */
  int blames;

  /** Whether a deadline has passed, so that an acknowledgement may still come. */
  boolean overdue;

  /** The time that a consumer has asked for, on the monotonic clock; null if it has not. */
  @Nullable Long extendedToNanos;

  /** Whether the journal says that an embedded consumer is running the message. */
  boolean running;

  /** Whether the journal has an entry. */
  boolean stored;

  boolean isSuspect() {
    return losses >= LOSSES_OF_A_SUSPECT;
  }

  /** A worker was lost while it had the message, alone as a suspect or not. */
  void workerLost(boolean alone) {
    blames += alone ? 1 : 0;
    losses++;
  }
}
