package io.blipmq.api;

/** Handles deliveries for {@link Consumer#listen}. May be called by several threads at once. */
@FunctionalInterface
public interface DeliveryListener {
  /**
   * Handles one delivery. If this method returns normally, the delivery is acknowledged, unless it
   * has already been settled. If it throws, the delivery is retried after the subscription's retry
   * backoff.
   */
  // Any exception from the application counts as a failed attempt.
  void handle(Delivery delivery) throws Exception;
}
