package io.blipmq.cluster;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The state that a node's {@link Replicator} has on disk. One thread, which reads the log only
 * while no replicator runs. Every method throws {@link io.blipmq.api.BlipException.StorageFailed}
 * if the disk fails.
 */
public interface StoredRaft {
  /** What the journal held when the node last admitted it to the cluster. */
  enum Admitted {
    /** The node is new, or has only run releases that did not note this. */
    UNKNOWN,
    EMPTY,
    RECORDS
  }

  /** Returns whether this node has founded a cluster, or has begun to join one. */
  boolean hasJoined();

  /**
   * Returns the position before the log's first entry; empty if the log has no entries. A
   * replicator can start there without a journal. The term may be that of the first entry.
   */
  Optional<LogPosition> base();

  /** Returns whether the log has an entry that an engine proposed. */
  boolean hasProposals();

  /** Returns the entry that an engine proposed at a position, if the log has it. */
  Optional<ByteBuffer> proposal(LogPosition at);

  Admitted admitted();

  /** Notes durably that the journal is admitted, and whether it has records. */
  void admit(boolean hasRecords);
}
