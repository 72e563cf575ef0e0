package io.blipmq.api;

/** Is told when a subscriber misses messages; see {@link SubscribeOptions#withGapListener}. */
@FunctionalInterface
public interface GapListener {
  /**
   * Handles a gap. It is called when the program asks for the first delivery after the gap, even if
   * there is none yet. Later deliveries wait until it returns.
   */
  void onGap(Gap gap);
}
