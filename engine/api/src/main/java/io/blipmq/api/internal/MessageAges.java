package io.blipmq.api.internal;

/**
 * Implemented by the administration of a broker in this process, so that a connector measures ages
 * as the engine does. Thread-safe.
 */
public interface MessageAges {
  /**
   * Returns the time that has passed since a stored time, not counting jumps of the system clock.
   * Never negative.
   */
  long ageMillis(long sinceMillis);
}
