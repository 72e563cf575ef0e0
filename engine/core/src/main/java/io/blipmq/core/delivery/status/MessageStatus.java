package io.blipmq.core.delivery.status;

import io.blipmq.core.port.Outcome;
import java.time.Duration;

/** The status of a message in a subscription. */
public sealed interface MessageStatus {
  /** The subscription has not reached the message; this many messages come first. */
  record Unread(long before) implements MessageStatus {}

  /**
   * The message goes to the next consumer that may take one.
   *
   * @param attempts how often it has been delivered
   * @param failed whether a delivery has failed, or its worker was lost
   */
  record Ready(int attempts, boolean failed) implements MessageStatus {}

  /**
   * A consumer has the message.
   *
   * @param consumer its name, as {@code ConsumerState#peer}
   * @param attempt which delivery this is, from 1
   * @param since how long the consumer has had it
   * @param left the time until it is taken back
   */
  record InFlight(String consumer, int attempt, Duration since, Duration left)
      implements MessageStatus {}

  /** An attempt has failed, and the message is redelivered after the time that is left. */
  record Waiting(int attempts, Duration left) implements MessageStatus {}

  /**
   * An earlier message of its key has to be settled first.
   *
   * @param offset the first such message
   * @param consumer the consumer that has it; empty if it waits for redelivery
   * @param attempts how often this message has been delivered
   * @param failed whether one of those deliveries has failed, or its worker was lost
   */
  record BehindKey(String key, long offset, String consumer, int attempts, boolean failed)
      implements MessageStatus {}

  /** The message was given up on, and its dead letter has not been stored yet. */
  record GivenUp(int attempts) implements MessageStatus {}

  /** The message was delivered, and acknowledged if its QoS requires that. */
  record Acknowledged() implements MessageStatus {}

  /** The message was settled without an acknowledgement. */
  record Passed(Outcome reason) implements MessageStatus {}
}
