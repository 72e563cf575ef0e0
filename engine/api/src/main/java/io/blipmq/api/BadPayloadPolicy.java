package io.blipmq.api;

import java.util.List;
import java.util.Optional;

/**
 * Decides what a {@link TypedConsumer} does with a message that it cannot decode. The policy is
 * called on the receiving thread, before the message reaches the application.
 */
@FunctionalInterface
public interface BadPayloadPolicy {
  /**
   * Returns the settlement to apply, in which case the application never sees the message. If the
   * result is empty, the message is delivered anyway and {@link TypedDelivery#value} throws.
   */
  Optional<Settlement> settlement(BlipException.BadPayload bad, Delivery delivery);

  /**
   * Returns the default policy, which delivers the message. {@link TypedDelivery#value} then
   * throws, and the application must settle the delivery.
   */
  static BadPayloadPolicy raise() {
    return (bad, delivery) -> Optional.empty();
  }

  /** Returns a policy that acknowledges the message without delivering it. */
  static BadPayloadPolicy skip() {
    return (bad, delivery) -> Optional.of(new Settlement.Accept(List.of(delivery)));
  }

  /**
   * Returns a policy that rejects the message immediately. Depending on the broker's configuration,
   * it becomes a dead letter or is discarded. QoS 0 has no dead letters, so such a message is
   * skipped.
   */
  static BadPayloadPolicy deadLetter() {
    return (bad, delivery) -> Optional.of(new Settlement.Reject(List.of(delivery)));
  }
}
