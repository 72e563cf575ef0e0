package io.blipmq.stress;

/** What a cluster has to survive. {@link Faults} makes it happen. */
enum Fault {
  /** SIGKILL. */
  LEADER_KILLED,
  /** Its machine vanishes without closing a connection, and it returns at another address. */
  LEADER_MOVED,
  /** The same for a follower, whose old connections the leader has to replace. */
  FOLLOWER_MOVED,
  /** The next leader is killed too, as soon as it serves. */
  TWO_LEADERS_KILLED,
  ALL_KILLED,
  /** Clients reach it, the other nodes do not. */
  LEADER_ALONE,
  /** Nobody reaches it, and no connection is reset. */
  LEADER_UNPLUGGED,
  /** Its packets arrive, but it gets none from the other nodes. */
  LEADER_DEAF,
  /** It gets the packets of the other nodes, but its own are lost. */
  LEADER_MUTE,
  FOLLOWER_ALONE,
  /** The leader and one follower do not see each other; the third node sees both. */
  LINK_CUT,
  /** SIGSTOP for about an election timeout. */
  LEADER_STALLED,
  /** SIGSTOP until another node has led for a while. */
  LEADER_PAUSED,
  /** SIGSTOP for more than the minute after which Ratis closes its server. */
  LEADER_FROZEN,
  /** Less is free than {@code cluster.min_free_bytes}. */
  LEADER_DISK_LOW,
  LEADER_DISK_FULL,
  FOLLOWER_DISK_FULL,
  TWO_DISKS_FULL,
  /** A flipped bit in each segment of one node's journal. */
  JOURNAL_DAMAGED,
  /** A flipped bit in each segment of one node's Raft log. */
  RAFT_LOG_DAMAGED,
  /** One node is an hour ahead and one an hour behind; each leads in turn. */
  CLOCKS_APART,
  /** The leader dies, and comes back with an empty disk. */
  LEADER_WIPED,
  /** While a node with an empty disk copies the journal, it is killed; and then the leader is. */
  COPY_INTERRUPTED,
  /** A node is removed, and a new one takes its place. */
  NODE_REPLACED,
  /** As docs/cluster.md describes an upgrade. */
  ROLLING_RESTART
}
