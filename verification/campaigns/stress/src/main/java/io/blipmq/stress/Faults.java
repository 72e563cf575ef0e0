package io.blipmq.stress;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;

/** Injects one {@link Fault} into a healthy cluster, and then removes its cause. One thread. */
final class Faults {
  private static final Duration A_WHILE = Duration.ofSeconds(3);

  private final ClusterProcesses cluster;
  private final KillLoopLoad load;
  private final FailoverProbe probe;
  private final Machine leader;
  private final List<Machine> followers;
  private final Machine follower;

  Faults(ClusterProcesses cluster, KillLoopLoad load, FailoverProbe probe) {
    this.cluster = cluster;
    this.load = load;
    this.probe = probe;
    leader = cluster.leader();
    followers = cluster.allBut(leader);
    follower = followers.getFirst();
  }

  void inflict(Fault fault) throws IOException, InterruptedException {
    switch (fault) {
      case LEADER_KILLED -> {
        leader.broker().kill();
        awaitConfirmation();
        leader.broker().start();
      }
      case LEADER_MOVED -> move(leader);
      case FOLLOWER_MOVED -> move(follower);
      case TWO_LEADERS_KILLED -> {
        leader.broker().kill();
        Machine next = cluster.leader();
        next.broker().kill();
        leader.broker().start();
        expectService();
        next.broker().start();
      }
      case ALL_KILLED -> {
        cluster.nodes().forEach(node -> node.broker().kill());
        cluster.start();
      }
      case LEADER_ALONE -> partition(leader, followers, followers);
      case LEADER_UNPLUGGED -> {
        leader.ignore("0.0.0.0/0");
        partition(leader, List.of(), followers);
      }
      case LEADER_DEAF -> partition(leader, followers, List.of());
      case LEADER_MUTE -> partition(leader, List.of(), followers);
      case FOLLOWER_ALONE ->
          partition(follower, cluster.allBut(follower), cluster.allBut(follower));
      case LINK_CUT -> partition(leader, List.of(follower), List.of(follower));
      case LEADER_STALLED -> {
        leader.signal("STOP");
        pause(Duration.ofMillis(500));
        leader.signal("CONT");
      }
      case LEADER_PAUSED -> freeze(A_WHILE);
      case LEADER_FROZEN -> freeze(Duration.ofSeconds(65));
      case LEADER_DISK_LOW -> fill(List.of(leader), ClusterProcesses.MIN_FREE_BYTES / 2);
      case LEADER_DISK_FULL -> fill(List.of(leader), 0);
      case FOLLOWER_DISK_FULL -> fill(List.of(follower), 0);
      case TWO_DISKS_FULL -> fill(List.of(leader, follower), 0);
      case JOURNAL_DAMAGED -> damage("\\d+\\.wal");
      case RAFT_LOG_DAMAGED -> damage("log_.*");
      case CLOCKS_APART -> setClocksApart();
      case LEADER_WIPED -> {
        kill(leader);
        leader.wipeDisk();
        leader.broker().start();
        letLead(leader);
      }
      case COPY_INTERRUPTED -> {
        kill(follower);
        follower.wipeDisk();
        follower.broker().start();
        cluster.await("a part", () -> Files.exists(follower.folder().resolve("wal/incoming")));
        follower.broker().kill();
        follower.broker().start();
        cluster.await("a copy", () -> follower.broker().output().contains("cluster_copy_begins"));
        leader.broker().kill();
        leader.broker().start();
        letLead(follower);
      }
      case NODE_REPLACED -> {
        cluster.remove(follower);
        kill(follower);
        follower.wipeDisk();
        follower.broker().start();
        letLead(follower);
      }
      case ROLLING_RESTART -> {
        restart(followers);
        letLead(follower);
        restart(List.of(leader));
      }
    }
  }

  /** Waits until publishes are confirmed, and then lets consumers join the current leader. */
  void expectService() {
    awaitConfirmation();
    load.rejoin();
  }

  private void awaitConfirmation() {
    long now = System.nanoTime();
    cluster.await("a confirmation", () -> probe.hasConfirmedSince(now));
  }

  private void kill(Machine node) {
    node.broker().kill();
    expectService();
  }

  /** Makes a node the leader, so that consumers read its journal and show whether it is intact. */
  void letLead(Machine node) {
    cluster.awaitHealthy();
    cluster.moveLeader(node);
    expectService();
    pause(Duration.ofSeconds(1));
  }

  private void partition(Machine node, List<Machine> unheard, List<Machine> unreached) {
    unheard.forEach(other -> node.ignore(other.hosts()));
    unreached.forEach(other -> other.ignore(node.hosts()));
    expectService();
    pause(A_WHILE);
    cluster.nodes().forEach(Machine::reconnect);
  }

  private void move(Machine node) throws IOException {
    node.changeAddress();
    kill(node);
    node.broker().start();
    letLead(node);
  }

  private void freeze(Duration time) {
    leader.signal("STOP");
    expectService();
    pause(time);
    leader.signal("CONT");
  }

  /** Keeps the disks full for a while, whatever the nodes delete. */
  private void fill(List<Machine> nodes, long leftBytes) throws IOException {
    for (int i = 0; i < 100; i++) {
      nodes.forEach(node -> node.fillDisk(leftBytes));
      pause(Duration.ofMillis(100));
    }
    if (nodes.size() == 1) {
      expectService();
    }
    for (Machine node : nodes) {
      node.freeDisk();
    }
    letLead(nodes.getFirst());
  }

  private void damage(String files) throws IOException {
    kill(leader);
    leader.damage(files);
    leader.broker().start();
    letLead(leader);
  }

  private void setClocksApart() throws InterruptedException {
    // Delayed messages follow the leader's clock, and would come an hour early or late.
    load.delayMessages(false);
    pause(A_WHILE);
    followers.getFirst().setClock("+1h");
    followers.getLast().setClock("-1h");
    restart(followers);
    cluster.await("a warning", () -> cluster.status(leader).matches(".*skew_ms\":3\\d{6}.*\\s*"));
    letLead(followers.getFirst());
    letLead(followers.getLast());
    letLead(leader);
    followers.forEach(node -> node.setClock(""));
    restart(followers);
    load.delayMessages(true);
  }

  private void restart(List<Machine> nodes) throws InterruptedException {
    for (Machine node : nodes) {
      if (node.broker().stop() != 0) {
        throw new AssertionError(node.name() + " ended with an error: " + node.broker().errors());
      }
      node.broker().start();
      cluster.awaitHealthy();
    }
  }

  private void pause(Duration time) {
    load.pause((int) time.toMillis());
  }
}
