package io.blipmq.cluster;

import io.blipmq.journal.SyncLatency;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * What a node has done since it started, and what it knows of the others.
 *
 * @param elections how often somebody else began to lead, or this node did
 * @param batches entries that this node proposed and that were committed
 * @param records what was in them
 * @param commits how long each took, from the proposal until this node had it in its journal
 * @param logBytes what the log on which the nodes agree takes on this node's disk
 * @param copiedBytes what this node has copied of other nodes' journals
 * @param others the other nodes by name, as they answered last; who has not answered is missing
 * @param caughtUp whether this node hears a leader, and has applied what the leader had committed a
 *     few seconds ago
 * @param problem what is wrong and what to do; empty if nothing is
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
  /** With a copy of the other nodes. */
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

  /** How another member is doing. */
  public enum State {
    OK,
    /** It answers, but hears no leader or lacks entries that are several seconds old. */
    BEHIND,
    /** It does not answer. */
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
