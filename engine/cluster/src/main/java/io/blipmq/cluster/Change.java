package io.blipmq.cluster;

/** A change of the cluster that an operator or a node wants. */
public sealed interface Change {
  /** A node that takes part from now on; it has no data, or those of this cluster. */
  record Add(Member member) implements Change {}

  /** A node that does not take part any more, and does not count for the majority. */
  record Remove(String node) implements Change {}

  /** Another node leads; empty for whichever is ready. */
  record MoveLeader(String to) implements Change {}

  /**
   * This node leads but proposes nothing, and another one is to lead. Unlike {@link MoveLeader}, it
   * works while a node joins, and before the leader has applied its log.
   */
  record StepDown() implements Change {}
}
