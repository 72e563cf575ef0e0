package io.blipmq.cluster;

/** A change of membership or leadership, requested by an operator or a node. */
public sealed interface Change {
  /** Adds a node, which must be empty or have this cluster's data. */
  record Add(Member member) implements Change {}

  /** Removes a node, which then no longer counts towards the majority. */
  record Remove(String node) implements Change {}

  /** Transfers leadership to a node; an empty name means any node that is ready. */
  record MoveLeader(String to) implements Change {}

  /**
   * Makes another node take over from this stalled leader. Unlike {@link MoveLeader}, it works
   * while a node joins, and before the leader has applied its log.
   */
  record StepDown() implements Change {}
}
