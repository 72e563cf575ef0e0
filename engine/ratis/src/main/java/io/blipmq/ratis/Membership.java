package io.blipmq.ratis;

import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.ClusterConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SetConfigurationRequest.Arguments;
import org.apache.ratis.server.RaftServer.Division;

/**
 * Makes a node without data a member. If another node is in a Raft group, this node joins it. If
 * all answer that they are in none, the first by name founds one. If some are silent, it waits for
 * them, so there are never two groups.
 *
 * <p>A member that has lost its data is removed, and then added as a new one. It has forgotten its
 * vote and its acknowledgements, so under its old membership it could let committed entries be
 * lost.
 *
 * <p>Runs on its own thread, because it may wait for a long time.
 *
 * <p>The file {@code raft/member-of-…} records the node's cluster. It vouches for the whole data
 * folder, so it does not protect segments that somebody copies beside an old {@code raft}. The node
 * checks it before it asks to be added, because Ratis allows no other change while a node is
 * joining.
 */
final class Membership implements Runnable {
  private static final Logger LOG = Logger.of(Membership.class);
  private static final long PAUSE_MILLIS = 200;

  private final RaftPeer self;
  private final List<RaftPeer> others;
  private final Peers peers;
  private final Peers questions;
  private final OwnServer own;
  private final Path joining;
  private final Path lost;
  private final CountDownLatch closed = new CountDownLatch(1);
  private String waitsFor = "";
  private volatile List<String> joined = List.of();

  /**
   * Prepares to join or found a cluster.
   *
   * @param questions the connections over which the journal is copied
   * @param joining a marker file that exists from entering a group until becoming a member
   */
  Membership(
      RaftPeer self,
      List<RaftPeer> others,
      Peers peers,
      Peers questions,
      OwnServer own,
      Path joining) {
    this.self = self;
    this.others = others;
    this.peers = peers;
    this.questions = questions;
    this.own = own;
    this.joining = joining;
    lost = joining.resolveSibling(ClusterConfig.LOST);
  }

  @Override
  public void run() {
    try {
      while (!tryJoinOrFound()) {
        if (closed.await(PAUSE_MILLIS, TimeUnit.MILLISECONDS)) {
          return;
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  void close() {
    closed.countDown();
  }

  /** Asks the other nodes once; returns whether this node is a member now. */
  private boolean tryJoinOrFound() {
    List<String> silent = new ArrayList<>();
    for (RaftPeer other : others) {
      try {
        Optional<RaftGroup> theirs = groupOf(other);
        if (theirs.isPresent()) {
          return join(theirs.get());
        }
      } catch (IOException e) {
        LOG.debug("no answer from {}", other, e);
        silent.add(other.getId() + " (" + other.getAddress() + ")");
      }
    }
    if (!silent.isEmpty()) {
      waitFor(String.join(", ", silent));
      return false;
    }
    if (others.stream().anyMatch(other -> name(other).compareTo(name(self)) < 0)) {
      return false;
    }
    if (Files.exists(lost) || !own.mayFound()) {
      waitFor("a node that has data, because its own data was damaged");
      return false;
    }
    try {
      own.found();
      LOG.info("{} has created the cluster", self.getId());
      return true;
    } catch (IOException | RuntimeException e) {
      LOG.warn("cannot create the cluster", e);
      return false;
    }
  }

  /**
   * Returns the group of another node. Ignores a node that is still joining, which knows no members
   * or only the founder: the founder may have lost its disk since.
   */
  private Optional<RaftGroup> groupOf(RaftPeer other) throws IOException {
    for (RaftGroupId id : peers.groups(other)) {
      RaftGroup group = peers.group(other, id);
      if (group.getPeers().size() > 1 || group.getPeer(other.getId()) != null) {
        return Optional.of(group);
      }
    }
    return Optional.empty();
  }

  /** Returns the members of the group that this node last asked to join. Any thread. */
  List<String> joined() {
    return joined;
  }

  private boolean join(RaftGroup group) {
    joined = group.getPeers().stream().map(Membership::name).toList();
    try {
      Optional<Division> entered = own.division();
      if (entered.isPresent()
          && !own.isMember()
          && !entered.get().getMemberId().getGroupId().equals(group.getGroupId())) {
        LOG.warn("{} was joining a cluster that no longer exists; joining the new one", name(self));
        own.abandon(entered.get());
      }
      if (own.division().isEmpty()) {
        if (!own.mayEnter(group.getGroupId())) {
          waitFor("its journal to be moved away, because the journal is not from this cluster");
          return false;
        }
        if (group.getPeer(self.getId()) != null) {
          configure(peers, group, without(group, self));
          LOG.warn(
              "{} has lost its data; it has left the cluster and will rejoin as a new node",
              name(self));
        }
        PrivateFiles.write(joining, new byte[0]);
        // The copy begins before Ratis tells this node who is in the group.
        questions.meet(group);
        own.enter(group.getGroupId());
      }
      configure(peers, group, with(self));
      Files.deleteIfExists(joining);
      Files.deleteIfExists(lost);
      LOG.info("{} has joined the cluster", self.getId());
      return true;
    } catch (IOException | RuntimeException e) {
      // Another node is joining, the copy is still running, or there is no leader.
      LOG.debug("not a member yet", e);
      waitFor("the leader of the cluster");
      return false;
    }
  }

  private static String name(RaftPeer node) {
    return node.getId().toString();
  }

  private void waitFor(String whom) {
    if (!whom.equals(waitsFor)) {
      waitsFor = whom;
      LOG.info("{} is not in the cluster yet; waiting for {}", self.getId(), whom);
    }
  }

  static Arguments with(RaftPeer node) {
    return Arguments.newBuilder()
        .setMode(SetConfigurationRequest.Mode.ADD)
        .setServersInNewConf(List.of(node))
        .build();
  }

  static Arguments without(RaftGroup group, RaftPeer node) {
    List<RaftPeer> now = List.copyOf(group.getPeers());
    return Arguments.newBuilder()
        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
        .setServersInCurrentConf(now)
        .setServersInNewConf(
            now.stream().filter(peer -> !peer.getId().equals(node.getId())).toList())
        .build();
  }

  /** Changes the membership, and returns when the change is committed. */
  static void configure(Peers peers, RaftGroup group, Arguments wanted) throws IOException {
    peers.tellLeader(
        group.getPeers(),
        leader ->
            new SetConfigurationRequest(
                peers.self(), leader, group.getGroupId(), Peers.call(), wanted));
  }
}
