package io.blipmq.core.delivery;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.topic.DeliverySource;

/**
 * Receives the messages of a poll. Called under the subscription's lock: must not block or call
 * back.
 */
@FunctionalInterface
public interface DeliverySink {
  /**
   * Offers a message to the consumer.
   *
   * @param qos the QoS of the delivery; at QoS 1 it must be settled
   * @return false if there is no room; the message is not taken, and the poll ends
   */
  boolean accept(DeliverySource cursor, long offset, int attempt, QoS qos, Message message);

  /**
   * Reports that the broker has taken a delivery back: its ack deadline has passed, an earlier
   * message of its key came back, the subscription was moved, or somebody else has settled it.
   * Called before any later delivery.
   */
  default void revoked(Cursor cursor, long offset) {}

  /**
   * Reports that a cursor's topic is gone or rests. Only for consumers that report their progress.
   */
  default void gone(Cursor cursor) {}
}
