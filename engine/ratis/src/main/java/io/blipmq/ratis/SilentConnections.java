package io.blipmq.ratis;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer.Division;

/**
 * Replaces connections to other nodes that have fallen silent. Ratis keeps a connection until TCP
 * gives up, which takes a quarter of an hour if the other machine has vanished.
 *
 * <p>A leader has two connections to each follower, for heartbeats and for entries, and either can
 * fail alone. Other nodes use theirs only to ask for votes.
 *
 * <p>One thread checks, once a second. Any thread reports answers.
 */
final class SilentConnections {
  private static final Logger LOG = Logger.of(SilentConnections.class);
  private static final int MAX_CHECKS = 64;

  /** For how many checks a connection may be silent. */
  private final int patience;

  private final Map<RaftPeerId, Follower> followers = new HashMap<>();
  private final Set<RaftPeerId> away = ConcurrentHashMap.newKeySet();
  private final Set<RaftPeerId> back = ConcurrentHashMap.newKeySet();
  private int leaderlessChecks;

  /** The leader's observations of one follower. */
  private final class Follower {
    long match;
    int silentChecks;
    int stuckChecks;

    /** Doubles with each replacement, so that a large entry gets through a slow network. */
    int allowedStuckChecks = patience;

    boolean needsNewConnections(long silentMillis, long newMatch, long last) {
      silentChecks = silentMillis > 1_000 ? silentChecks + 1 : 0;
      if (newMatch != match || newMatch >= last) {
        match = newMatch;
        stuckChecks = 0;
        allowedStuckChecks = patience;
      } else if (++stuckChecks > allowedStuckChecks) {
        allowedStuckChecks = Math.max(patience, Math.min(2 * allowedStuckChecks, MAX_CHECKS));
        return replaced();
      }
      return silentChecks >= patience && replaced();
    }

    private boolean replaced() {
      silentChecks = 0;
      stuckChecks = 0;
      return true;
    }
  }

  SilentConnections(Duration electionTimeout) {
    patience = (int) Math.max(3, electionTimeout.multipliedBy(4).toSeconds());
  }

  /** Notes whether a node has answered a question; questions use a separate connection. */
  void asked(String node, boolean answered) {
    RaftPeerId id = RaftPeerId.valueOf(node);
    if (!answered) {
      away.add(id);
    } else if (away.remove(id)) {
      back.add(id);
    }
  }

  void check(Division group) {
    DivisionInfo info = group.getInfo();
    leaderlessChecks = info.getLeaderId() == null ? leaderlessChecks + 1 : 0;
    // Reconnect only rarely: on a busy machine, new TLS handshakes would prolong the election.
    boolean leaderless = leaderlessChecks > 0 && leaderlessChecks % (4 * patience) == 0;
    boolean leads = info.isLeader();
    for (RaftPeer peer : group.getGroup().getPeers()) {
      // A node that was away may have come back on another machine.
      boolean returned = back.remove(peer.getId());
      if (!leads && (returned || leaderless)) {
        replace(group, peer.getId());
      }
    }
    if (leads) {
      checkFollowers(group);
    } else {
      followers.clear();
    }
  }

  private void checkFollowers(Division group) {
    List<ServerRpcProto> all =
        group.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
    long[] matches = group.getInfo().getFollowerMatchIndices();
    if (matches == null || matches.length != all.size()) {
      return;
    }
    long last = group.getRaftLog().getNextIndex() - 1;
    for (int i = 0; i < matches.length; i++) {
      RaftPeerId id = RaftPeerId.valueOf(all.get(i).getId().getId());
      Follower follower = followers.computeIfAbsent(id, ignored -> new Follower());
      if (follower.needsNewConnections(all.get(i).getLastRpcElapsedTimeMs(), matches[i], last)) {
        replace(group, id);
      }
    }
  }

  /** Reconnects on another thread, because Ratis waits some seconds for old connections to end. */
  private static void replace(Division group, RaftPeerId node) {
    LOG.debug("replacing the connections to {}", node);
    Supervisor.startTask(
        "blipmq-reconnect",
        () ->
            group
                .getRaftServer()
                .getServerRpc()
                .handleException(node, new IOException("silent"), true));
  }
}
