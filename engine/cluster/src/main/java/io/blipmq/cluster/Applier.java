package io.blipmq.cluster;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * Receives a {@link Replicator}'s events. One thread calls the methods in log order, except those
 * marked "any thread". No method throws.
 */
public interface Applier {
  /** Applies a committed entry. May block. */
  void committed(LogPosition at, ByteBuffer entry);

  /** Reports that this node is the leader in a term. All earlier entries are {@link #committed}. */
  void leading(long term);

  /** Reports that this node no longer leads. Any thread, and perhaps more than once. */
  void deposed();

  /**
   * Returns whether this node may join a cluster that it has never been in, which replaces its
   * journal. Any thread.
   */
  boolean mayJoinAnotherCluster();

  /** Returns whether this node has a journal with which it could found a cluster. Any thread. */
  default boolean mayFoundCluster() {
    return true;
  }

  /**
   * Copies the leader's journal, because the leader no longer has the entries that this node needs.
   *
   * @return completes with the last entry in the copy
   */
  CompletableFuture<LogPosition> farBehind(String leader);

  /** Answers another node's {@link Question}. Any thread. */
  CompletableFuture<ByteBuffer> asked(ByteBuffer question);
}
