package io.blipmq.cluster;

import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The port to a consensus protocol: one log of entries, in the same order on all nodes, each stored
 * and synced by a majority before anybody applies it. A proposal has no time-out: it is applied, or
 * the life of the engine that proposed it ends.
 */
public interface Replicator extends AutoCloseable {
  /** The largest entry that is proposed. */
  int MAX_ENTRY_BYTES = 20_000_000;

  /**
   * Sets who takes connections to this node's address that begin with the byte {@code B}: other
   * nodes relay their clients over them. That byte has been read. If the taker returns false, the
   * socket is closed. The taker is called by any thread.
   */
  default void onRelay(Predicate<SocketChannel> taker) {}

  /**
   * Takes part from now on.
   *
   * @param stored the last entry that this node has applied and kept; it goes on behind it
   */
  void start(LogPosition stored, Applier applier);

  /**
   * Proposes the next entry. One thread, in order; returns when the local log has its place.
   *
   * @param term the one that {@link Applier#leading} told
   * @return false if this node does not lead in that term any more, and the entry's fate is not
   *     known
   */
  boolean propose(long term, ByteBuffer entry);

  /**
   * Deletes entries that are no longer needed.
   *
   * @param kept this node has stored everything up to there
   * @param appliedByAll no other member needs an entry up to this index; later ones are kept for
   *     them up to {@link ClusterConfig#catchUpBytes}
   */
  void purge(LogPosition kept, long appliedByAll);

  /** What this node knows of the cluster. Any thread, does not block. */
  Standing standing();

  /** Adds a node, removes one, or hands over the lead; one change at a time. */
  CompletableFuture<Void> change(Change wanted);

  /** Asks the {@link Applier} of another node. */
  CompletableFuture<ByteBuffer> ask(String node, ByteBuffer question);

  /** Takes part no more; the others go on. Idempotent. */
  @Override
  void close();
}
