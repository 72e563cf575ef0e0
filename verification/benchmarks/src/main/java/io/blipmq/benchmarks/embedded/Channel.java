package io.blipmq.benchmarks.embedded;

/** Carries messages from publishers to consumers; every consumer gets every message. */
interface Channel {
  /**
   * Publishes as the publisher with this index; waits while a consumer is too far behind.
   *
   * @param messages how many, a multiple of the workload's batch
   */
  void publish(int publisher, int messages) throws InterruptedException;

  /** Ends the consumers. */
  void close() throws InterruptedException;

  /** Opens a channel with the consumers' counters, and starts its consumers. */
  @FunctionalInterface
  interface Opening {
    Channel open(Workload workload, Tally[] tallies);
  }
}
