package io.blipmq.stress;

/** The failures that a cluster has to survive. {@link Faults} injects them. */
enum Fault {
  /** The leader gets SIGKILL. */
  LEADER_KILLED,
  /** The leader's machine vanishes without closing connections, and returns at another address. */
  LEADER_MOVED,
  /** A follower moves to another address, so the leader has to replace its old connections. */
  FOLLOWER_MOVED,
  /** The next leader is killed too, as soon as it serves. */
  TWO_LEADERS_KILLED,
  ALL_KILLED,
  /** Clients reach the leader, but the other nodes do not. */
  LEADER_ALONE,
  /** Nobody reaches the leader, and no connection is reset. */
  LEADER_UNPLUGGED,
  /** The leader's packets arrive, but it gets none from the other nodes. */
  LEADER_DEAF,
  /** The leader gets the other nodes' packets, but its own are lost. */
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
  /** The leader's disk has less free space than {@code cluster.min_free_bytes}. */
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
  /** A node with an empty disk is killed while it copies the journal, and then the leader is. */
  COPY_INTERRUPTED,
  /** A node is removed, and a new one takes its place. */
  NODE_REPLACED,
  /** The nodes restart one by one, as docs/cluster.md describes for an upgrade. */
  ROLLING_RESTART
}
