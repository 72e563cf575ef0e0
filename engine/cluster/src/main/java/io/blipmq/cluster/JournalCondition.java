package io.blipmq.cluster;

/** What a node knows about its journal. Nodes send these names to each other. */
enum JournalCondition {
  /** No damage has been found. */
  HEALTHY,
  /** Some records are unreadable, but an engine can run on the others. */
  DAMAGED,
  /** No engine can run on it, so the node needs another node's journal. */
  UNUSABLE;

  boolean isHealthy() {
    return this == HEALTHY;
  }
}
