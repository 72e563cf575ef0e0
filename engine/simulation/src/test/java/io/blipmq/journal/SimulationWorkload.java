package io.blipmq.journal;

/** The clients of one feature, with their model. {@link SimulationClients} lists all workloads. */
public interface SimulationWorkload {
  /** Registers what the clients can do. */
  void addActions(SimulationActions actions);

  /**
   * Connects to a new broker or leader.
   *
   * @param lossy whether a power cut may have undone changes that were confirmed but not synced
   */
  default void restarted(boolean lossy) {}

  /** Runs after every step of the history, so it must be cheap. */
  default void afterStep() {}

  /** Finishes all work on a broker without faults, and runs the final checks. */
  default void finish() {}

  /** Deletes again what only a user can delete, because a leader may end during {@link #finish}. */
  default void deleteLeftovers() {}
}
