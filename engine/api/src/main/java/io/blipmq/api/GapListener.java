package io.blipmq.api;

/** Is told when a subscriber misses messages; see {@link SubscribeOptions#withGapListener}. */
@FunctionalInterface
public interface GapListener {
  /** Handles a gap. It is called before the first delivery that follows the gap. */
  void onGap(Gap gap);
}
