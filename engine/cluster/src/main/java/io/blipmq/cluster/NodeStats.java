package io.blipmq.cluster;

import io.blipmq.journal.SyncLatency;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A node's counters since its start, and its view of the other nodes.
 *
 * @param elections how many changes of leader it has seen
 * @param batches the committed entries that this node proposed
 * @param records the records in those entries
 * @param commits the latency of each, from its proposal until it was in this node's journal
 * @param logBytes the size of the Raft log on this node's disk
 * @param copiedBytes the bytes copied from other nodes' journals
 * @param others the other nodes by name; silent ones are missing
 * @param caughtUp whether this node hears a leader, and has applied what the leader had committed a
 *     few seconds ago
 * @param problem the current problem and its remedy; empty if there is none
 */
public record NodeStats(
    long elections,
    long batches,
    long records,
    SyncLatency commits,
    long logBytes,
    long copiedBytes,
    Map<String, OtherNode> others,
    boolean caughtUp,
    Optional<String> problem) {
  /** Copies the map of other nodes. */
  public NodeStats {
    others = Map.copyOf(others);
  }

  /**
   * Another node, as this one sees it.
   *
   * @param lagEntries how many committed entries it has not applied
   * @param clockSkew how far its clock is ahead of this node's
   * @param freeBytes the space on its disk
   * @param caughtUp whether it is caught up, both in its own view and in this node's
   */
  public record OtherNode(long lagEntries, Duration clockSkew, long freeBytes, boolean caughtUp) {}

  /** The health of another member. */
  public enum State {
    OK,
    /** The node answers, but hears no leader or lacks entries that are several seconds old. */
    BEHIND,
    /** The node does not answer. */
    SILENT;

    static State of(@Nullable OtherNode node) {
      return node == null ? SILENT : node.caughtUp() ? OK : BEHIND;
    }
  }

  /** Returns the state of another member. */
  public State state(String node) {
    return State.of(others.get(node));
  }
}
