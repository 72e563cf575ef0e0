package io.blipmq.ratis;

import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Applier;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;

/** This node's Ratis server, and its membership in the cluster's single Raft group. */
final class OwnServer implements AutoCloseable {
  private static final Logger LOG = Logger.of(OwnServer.class);
  private static final long KEEP_ALIVE_SECONDS = 30;

  private final ClusterConfig config;
  private final RaftPeer self;
  private final Applier applier;
  private final LogPosition stored;
  private final RaftServer server;
  private final ClosingGate gate = new ClosingGate();
  private volatile boolean joins;
  private volatile @Nullable Division division;

  private OwnServer(
      ClusterConfig config,
      RaftPeer self,
      LogPosition stored,
      Applier applier,
      NodePort port,
      Parameters connections)
      throws IOException {
    this.config = config;
    this.self = self;
    this.applier = applier;
    this.stored = stored;
    var notices =
        new CopyNotices(Duration.ofMillis(Math.min(100, config.electionTimeout().toMillis() / 4)));
    GrpcConfigKeys.Server.setServicesCustomizer(
        connections,
        (grpc, types) ->
            port.share(grpc)
                // Ends dead connections, and keeps firewalls from dropping idle ones.
                .keepAliveTime(KEEP_ALIVE_SECONDS, TimeUnit.SECONDS)
                .intercept(new SerialAppends())
                .intercept(gate)
                .intercept(notices)
                .intercept(new FailedTransfers(this::division))
                .intercept(new SyncedReplies(this::syncedIndex))
                .intercept(new HeartbeatReplies()));
    server =
        RaftServer.newBuilder()
            .setServerId(self.getId())
            .setProperties(NodePort.withJdkSockets(RatisSettings.of(config, Peers.member(self))))
            .setParameters(connections)
            .setStateMachineRegistry(group -> machine())
            .build();
  }

  /** Starts the server, and resumes the group that is on disk, if there is one. */
  static OwnServer start(
      ClusterConfig config,
      RaftPeer self,
      LogPosition stored,
      Applier applier,
      NodePort port,
      Parameters connections)
      throws IOException {
    var own = new OwnServer(config, self, stored, applier, port, connections);
    try {
      own.server.start();
      for (RaftGroupId group : own.server.getGroupIds()) {
        own.resume(own.server.getDivision(group));
      }
      return own;
    } catch (ExitUtils.ExitException e) {
      own.close();
      throw new IOException("can't listen on " + self.getAddress(), e);
    } catch (IOException | RuntimeException e) {
      own.close();
      throw e;
    }
  }

  /** Called by Ratis for each group. */
  private ReplicatedMachine machine() {
    return new ReplicatedMachine(applier, joins ? LogPosition.NONE : stored, config);
  }

  /** Asks the server, because entries can come before {@link #division} is set. */
  private long syncedIndex(RaftGroupId group) {
    try {
      return server.getDivision(group).getRaftLog().getFlushIndex();
    } catch (IOException removed) {
      return RaftLog.INVALID_LOG_INDEX;
    }
  }

  private void resume(Division found) throws IOException {
    remember(found.getMemberId().getGroupId());
    RaftLog log = found.getRaftLog();
    if (found.getGroup().getPeers().isEmpty()) {
      // The node stopped before it became a member, or before its first entry.
      forget(found);
    } else if (log.getLastEntryTermIndex() == null && stored.equals(LogPosition.NONE)) {
      // Only the journal knew how far this node had come, so it must not vote.
      forget(found);
    } else if (log.getStartIndex() > stored.index() + 1) {
      LOG.warn(
          "the journal ends at {}, but the Raft log begins later, at {}; starting without data",
          stored,
          log.getStartIndex());
      forget(found);
    } else if (isOther(log.getTermIndex(stored.index())) || isShort(log.getLastEntryTermIndex())) {
      // No CopyNote explains this, so the Raft log may have lost entries that it acknowledged.
      forget(found);
    } else {
      division = found;
    }
  }

  /** Returns whether the Raft log has a different entry at the journal's last index. */
  private boolean isOther(@Nullable TermIndex entry) {
    return stored.index() > 0 && entry != null && entry.getTerm() != stored.term();
  }

  /** Whether the log ends before the journal does: Ratis would never take another entry. */
  private boolean isShort(@Nullable TermIndex last) {
    return last != null && last.getIndex() < stored.index();
  }

  private void forget(Division group) throws IOException {
    manage(
        GroupManagementRequest.newRemove(
            ClientId.randomId(),
            self.getId(),
            Peers.call(),
            group.getMemberId().getGroupId(),
            true,
            false));
  }

  /** Leaves a group that this node has entered and never became a member of. */
  void abandon(Division group) throws IOException {
    division = null;
    forget(group);
  }

  /** Founds a group whose only member is this node. */
  void found() throws IOException {
    joins = false;
    add(RaftGroup.valueOf(RaftGroupId.randomId(), self));
  }

  boolean mayFound() {
    return applier.mayFoundCluster();
  }

  /** Returns whether this node's journal may be replaced by a copy from that group. */
  boolean mayEnter(RaftGroupId group) {
    return Files.exists(markOf(group)) || applier.mayJoinAnotherCluster();
  }

  /** Returns the marker file that names the journal's group, even if the Raft log is lost. */
  private Path markOf(RaftGroupId group) {
    return config.folder().resolve(RaftFolder.MEMBER_OF + group.getUuid());
  }

  private void remember(RaftGroupId group) throws IOException {
    PrivateFiles.write(markOf(group), new byte[0]);
  }

  /** Starts accepting a group's entries, so that its leader can add this node. */
  void enter(RaftGroupId group) throws IOException {
    joins = true;
    add(RaftGroup.valueOf(group));
  }

  private void add(RaftGroup group) throws IOException {
    remember(group.getGroupId());
    manage(
        GroupManagementRequest.newAdd(
            ClientId.randomId(), self.getId(), Peers.call(), group, true));
    division = server.getDivision(group.getGroupId());
  }

  private void manage(GroupManagementRequest request) throws IOException {
    var reply = server.groupManagement(request);
    if (reply.getException() != null) {
      throw reply.getException();
    }
  }

  Optional<Division> division() {
    return Optional.ofNullable(division);
  }

  /** Returns whether this node is in its group's configuration. */
  boolean isMember() {
    return division().filter(group -> group.getGroup().getPeer(self.getId()) != null).isPresent();
  }

  @Override
  public void close() {
    gate.close();
    try {
      server.close();
    } catch (IOException e) {
      LOG.warn("Ratis did not close cleanly", e);
    }
    division().ifPresent(this::noteTerm);
  }

  private void noteTerm(Division closed) {
    try {
      TermNote.write(config.folder(), closed.getInfo().getCurrentTerm());
    } catch (IOException e) {
      LOG.warn("could not save the Raft term in {}", config.folder(), e);
    }
  }
}
