package io.blipmq.cluster;

import java.util.List;
import java.util.Optional;

/**
 * A node's view of its cluster.
 *
 * @param leader the leader's name, if this node knows one
 * @param committed the last entry that a majority has
 * @param applied the last entry that this node has applied
 * @param members all nodes, including this one
 */
public record Standing(
    Role role,
    long term,
    Optional<String> leader,
    LogPosition committed,
    LogPosition applied,
    List<Member> members) {

  /** Returns the view of a node that has not joined yet. */
  public static Standing outside(List<Member> members) {
    return new Standing(
        Role.CANDIDATE, 0, Optional.empty(), LogPosition.NONE, LogPosition.NONE, members);
  }

  /** A node's Raft role. */
  public enum Role {
    LEADER,
    FOLLOWER,
    /** The node asks for votes, or waits for a leader. */
    CANDIDATE,
    /** The replicator has stopped and logged why. Its owner must close and reopen it. */
    CLOSED
  }
}
