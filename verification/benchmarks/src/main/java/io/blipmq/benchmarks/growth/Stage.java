package io.blipmq.benchmarks.growth;

/** A broker that is set up at one size of a {@link Dimension}. Used by one thread. */
@FunctionalInterface
interface Stage {
  /** Publishes a message, and receives it where the dimension says so. */
  void message() throws InterruptedException;
}
