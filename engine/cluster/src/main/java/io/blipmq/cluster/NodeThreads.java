package io.blipmq.cluster;

import java.time.InstantSource;

/**
 * What a node runs on. A simulation has its own, in which one thread runs at a time.
 *
 * <p>The simulation runs the real nodes and models only the consensus, so a seed repeats a failure,
 * which tests with Ratis and free threads cannot. A state machine without threads would not do,
 * because a follower's replay has to wait somewhere.
 */
interface NodeThreads {
  /** Runs something in a thread of its own. */
  void start(String name, Runnable body);

  Monitor monitor();

  /** The monotonic clock. */
  long nanos();

  /** The wall clock. */
  InstantSource wall();
}
