package io.blipmq.cluster;

import java.util.stream.Stream;

/** What a node knows about its journal. Nodes send these names to each other. */
enum JournalCondition {
  /** The node runs a release that does not say. */
  UNKNOWN,
  /** No damage has been found. */
  HEALTHY,
  /** Some records are unreadable, but an engine can run on the others. */
  DAMAGED,
  /** No engine can run on it, so the node needs another node's journal. */
  UNUSABLE;

  static JournalCondition of(String name) {
    return Stream.of(values()).filter(one -> one.name().equals(name)).findAny().orElse(UNKNOWN);
  }

  boolean mayBeHealthy() {
    return this == UNKNOWN || this == HEALTHY;
  }
}
