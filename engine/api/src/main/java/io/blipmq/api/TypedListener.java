package io.blipmq.api;

/**
 * Handles deliveries for {@link TypedConsumer#listen}. May be called by several threads at once.
 */
@FunctionalInterface
public interface TypedListener<T> {
  /**
   * Handles one delivery. If this method returns normally, the delivery is acknowledged, unless it
   * has already been settled. If it throws, the delivery is retried after the subscription's retry
   * backoff. Note that {@link TypedDelivery#value} throws if the payload cannot be decoded.
   */
  // Any exception from the application counts as a failed attempt.
  void handle(TypedDelivery<T> delivery) throws Exception;
}
