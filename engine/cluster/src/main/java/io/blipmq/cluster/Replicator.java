package io.blipmq.cluster;

import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The port to a consensus protocol: one log of entries, in the same order on all nodes, each synced
 * by a majority before any node applies it. A proposal has no timeout: either it is applied, or the
 * engine that proposed it ends.
 */
public interface Replicator extends AutoCloseable {
  /** The maximum size of an entry. */
  int MAX_ENTRY_BYTES = 20_000_000;

  /**
   * Sets the handler for connections that begin with the byte {@code B}, over which other nodes
   * relay their clients. That byte has been read. If the handler returns false, the socket is
   * closed. Any thread may call the handler.
   */
  default void onRelay(Predicate<SocketChannel> taker) {}

  /**
   * Starts replicating.
   *
   * @param stored the last entry in this node's journal; applying resumes after it
   */
  void start(LogPosition stored, Applier applier);

  /**
   * Proposes the next entry, and returns once it has a place in the local log. One thread.
   *
   * @param term the term from {@link Applier#leading}
   * @return false if this node no longer leads in that term; the entry may still be committed
   */
  boolean propose(long term, ByteBuffer entry);

  /**
   * Deletes entries that are no longer needed.
   *
   * @param kept the last entry that this node's journal has synced
   * @param appliedByAll no other member needs an entry up to this index; later ones are kept for
   *     them up to {@link ClusterConfig#catchUpBytes}
   */
  void purge(LogPosition kept, long appliedByAll);

  /** Returns this node's view of the cluster. Any thread; does not block. */
  Standing standing();

  /** Returns the random number that identifies the cluster; empty until this node is in one. */
  default OptionalLong clusterId() {
    return OptionalLong.empty();
  }

  /** Returns the names of the cluster's members, even while this node is only joining them. */
  default List<String> memberNames() {
    return standing().members().stream().map(Member::node).toList();
  }

  /** Adds a node, removes one, or transfers leadership; one change at a time. */
  CompletableFuture<Void> change(Change wanted);

  /** Asks the {@link Applier} of another node. */
  CompletableFuture<ByteBuffer> ask(String node, ByteBuffer question);

  /** Stops replicating; the other nodes continue. Idempotent. */
  @Override
  void close();
}
