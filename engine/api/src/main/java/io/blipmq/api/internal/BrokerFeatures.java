package io.blipmq.api.internal;

/** Implemented by the administration of a broker that may be of an earlier release. Thread-safe. */
public interface BrokerFeatures {
  /**
   * Returns whether the broker finds a job whose id depends on a nonce. Waits for the first
   * connection, as a request does.
   */
  boolean resolvesNonces();

  /** Returns whether the broker counts every TTL from the receipt. Waits in the same way. */
  boolean countsFromReceipt();
}
