package io.blipmq.core.subscription;

import java.time.Duration;

/** Where a subscription stands with a message. */
public sealed interface MessageStatus {
  /** It has not come to it yet; so many messages are before it. */
  record Unread(long before) implements MessageStatus {}

  /**
   * The message goes to the next consumer that may take one.
   *
   * @param attempts how often it has been delivered
   * @param failed whether a delivery has failed, or its worker was lost
   */
  record Ready(int attempts, boolean failed) implements MessageStatus {}

  /**
   * A consumer has it.
   *
   * @param consumer where that is, as {@link ConsumerState#peer}
   * @param attempt which delivery this is, from 1
   * @param since how long it has had it
   * @param left after how long it is taken back
   */
  record InFlight(String consumer, int attempt, Duration since, Duration left)
      implements MessageStatus {}

  /** Its consumer has given it back, or has let its time pass: it is delivered again after that. */
  record Waiting(int attempts, Duration left) implements MessageStatus {}

  /**
   * Another message of its key has to be settled first.
   *
   * @param offset the first of them
   * @param consumer who has that; empty if it waits to be delivered again
   */
  record BehindKey(String key, long offset, String consumer) implements MessageStatus {}

  /** It is on its way to the dead letters, whose topic has not taken it yet. */
  record GivenUp(int attempts) implements MessageStatus {}

  /** It was delivered, and acknowledged where that is asked for. */
  record Acknowledged() implements MessageStatus {}

  /** It is settled, and was not acknowledged. */
  record Passed(Reason reason) implements MessageStatus {}

  /** Why a message is settled that nobody has acknowledged. */
  enum Reason {
    /** Its TTL was over. */
    EXPIRED,
    /** The subscription was behind by its capacity. */
    CAPACITY,
    /** The topic's retention let go of it first. */
    RETENTION,
    /** It was in memory only, and left it. */
    MEMORY,
    /** The log could not read it any more. */
    DAMAGE,
    /** A consumer has rejected it. */
    REJECTED,
    /** It was delivered as often as it may be. */
    RETRIES,
    /** The filter did not let it through, or it was for another group. */
    FILTERED,
    /** The subscription began behind it. */
    BEFORE_START,
    /** The subscription was moved behind it. */
    SKIPPED,
    /** It was before a restart, or so long ago that nobody knows. */
    FORGOTTEN
  }
}
