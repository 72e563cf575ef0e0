package io.blipmq.cluster;

import java.time.InstantSource;

/**
 * The threads and clocks of a node. A simulation replaces them, and runs one thread at a time.
 *
 * <p>The simulation runs the real nodes and models only the consensus, so a seed reproduces a
 * failure, which tests with Ratis and real threads cannot. A state machine without threads would
 * not work, because a follower's replay has to block.
 */
interface NodeThreads {
  /** Starts a named thread for one task. */
  void start(String name, Runnable body);

  /** Starts a thread without which the node cannot work. */
  default void startEssential(String name, Runnable body) {
    start(name, body);
  }

  /** Starts a thread for a loop that begins again after a failure. */
  default void startDuty(String name, Runnable loop) {
    start(name, loop);
  }

  Monitor monitor();

  /** The monotonic clock. */
  long nanos();

  /** The wall clock. */
  InstantSource wall();
}
