package io.blipmq.cluster;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/**
 * What a {@link Replicator} tells its node. One thread calls all but those that say "any thread",
 * in the order of the log. Nothing here throws.
 */
public interface Applier {
  /** An entry that all nodes apply, now or later. May wait. */
  void committed(LogPosition at, ByteBuffer entry);

  /** This node leads in that term; everything before it has been {@link #committed} here. */
  void leading(long term);

  /** This node does not lead any more. Any thread, and perhaps more than once. */
  void deposed();

  /**
   * The other nodes are a cluster that this one has not been in. Any thread.
   *
   * @return whether it may join them, and so lose what it has kept
   */
  boolean mayJoinAnotherCluster();

  /**
   * The leader does not have the next entries any more, so this node has to copy what it has kept.
   *
   * @return done when that is here, with the last entry that is in it
   */
  CompletableFuture<LogPosition> farBehind(String leader);

  /** Another node asks. Any thread. */
  CompletableFuture<ByteBuffer> asked(ByteBuffer question);
}
