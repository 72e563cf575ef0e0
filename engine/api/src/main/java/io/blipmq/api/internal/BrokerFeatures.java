package io.blipmq.api.internal;

/** Implemented by the administration of a broker that may run 1.7.0. Thread-safe. */
public interface BrokerFeatures {
  /**
   * Returns whether the broker counts every TTL from the receipt. Waits for the first connection,
   * as a request does.
   */
  boolean countsFromReceipt();
}
