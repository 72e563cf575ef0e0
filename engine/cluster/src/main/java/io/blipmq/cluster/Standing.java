package io.blipmq.cluster;

import java.util.List;
import java.util.Optional;

/**
 * What a node knows of its cluster.
 *
 * @param leader the node that leads, if one does and this one knows it
 * @param committed the last entry that a majority has
 * @param applied the last one that this node has applied
 * @param members all nodes, this one included
 */
public record Standing(
    Role role,
    long term,
    Optional<String> leader,
    LogPosition committed,
    LogPosition applied,
    List<Member> members) {

  /** That of a node which is not in the cluster yet. */
  public static Standing outside(List<Member> members) {
    return new Standing(
        Role.CANDIDATE, 0, Optional.empty(), LogPosition.NONE, LogPosition.NONE, members);
  }

  /** What a node does. */
  public enum Role {
    LEADER,
    FOLLOWER,
    /** It asks for votes, or waits for a leader. */
    CANDIDATE,
    /** It takes no part: see the log; whoever has it closes it and opens it again. */
    CLOSED
  }
}
