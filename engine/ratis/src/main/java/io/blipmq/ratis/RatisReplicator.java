package io.blipmq.ratis;

import io.blipmq.api.BlipException.Conflict;
import io.blipmq.api.BlipException.InvalidRequest;
import io.blipmq.api.BlipException.StorageFailed;
import io.blipmq.api.internal.PrivateFiles;
import io.blipmq.api.internal.Supervisor;
import io.blipmq.api.spi.Logger;
import io.blipmq.cluster.Applier;
import io.blipmq.cluster.Change;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import io.blipmq.cluster.Replicator;
import io.blipmq.cluster.Standing;
import io.blipmq.cluster.Standing.Role;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.LeaderSteppingDownException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.Uninterruptibles;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.util.ProtoUtils;
import org.jspecify.annotations.Nullable;

/** A {@link Replicator} built on Apache Ratis. */
final class RatisReplicator implements Replicator {
  /** The time limit for a leadership transfer, during which the leader accepts no entries. */
  private static final long MOVE_MILLIS = 1000;

  private static final Logger LOG = Logger.of(RatisReplicator.class);

  private final ClusterConfig config;
  private final RaftPeer self;
  private final Peers peers;

  /** Separate connections for questions, so that a join request's timeout cannot abort a copy. */
  private final Peers questions;

  private final NodeSecurity security;
  private final NodePort port;
  private final SilentConnections silent;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final ClientId proposer = ClientId.randomId();

  private volatile @Nullable OwnServer own;
  private volatile @Nullable Membership membership;

  private RatisReplicator(ClusterConfig config, Member self) {
    this.config = config;
    this.self = Peers.peer(self);
    RaftProperties settings = RatisSettings.of(config, self);
    security = NodeSecurity.of(config);
    port = new NodePort(security);
    silent = new SilentConnections(config.electionTimeout());
    peers = new Peers(settings, security.parameters());
    questions = new Peers(settings, security.parameters());
  }

  static RatisReplicator open(ClusterConfig config) {
    Surroundings.prepare();
    Member self =
        config.members().stream()
            .filter(member -> member.node().equals(config.node()))
            .findAny()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "node " + config.node() + " is not one of " + config.members()));
    try {
      PrivateFiles.createFolder(config.folder());
    } catch (IOException e) {
      throw new StorageFailed("can't use the folder " + config.folder() + ": " + e);
    }
    return new RatisReplicator(config, self);
  }

  @Override
  public void onRelay(Predicate<SocketChannel> taker) {
    port.onRelay(taker);
  }

  @Override
  public void start(LogPosition stored, Applier applier) {
    NodePort.checkAddress(Peers.member(self));
    OwnServer started;
    try {
      LogRepair.repair(config.folder(), config.node(), stored.index());
      CopyNote.finishCopy(config.folder(), stored);
      started = OwnServer.start(config, self, stored, applier, port, security.parameters());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    own = started;
    Supervisor.startDuty("blipmq-connections", this::keepConnections);
    Path joining = config.folder().resolve("joining");
    if (started.isMember()) {
      return;
    }
    if (started.division().isPresent() && !Files.exists(joining)) {
      LOG.warn("{} was removed from the cluster and is waiting to be added again", config.node());
      return;
    }
    List<RaftPeer> others =
        config.members().stream()
            .filter(member -> !member.node().equals(config.node()))
            .map(Peers::peer)
            .toList();
    var joins = new Membership(self, others, peers, questions, started, joining);
    membership = joins;
    Supervisor.startDuty("blipmq-membership", joins);
  }

  private void keepConnections() {
    while (!Uninterruptibles.awaitUninterruptibly(closed, 1, TimeUnit.SECONDS)) {
      try {
        security.certificates().ifPresent(NodeCertificates::renew);
        division().ifPresent(silent::check);
      } catch (RuntimeException e) {
        LOG.debug("the server is closing", e);
      }
    }
  }

  // --- entries ----------------------------------------------------------------------------------

  @Override
  public boolean propose(long term, ByteBuffer entry) {
    var proposal = new ReplicatedMachine.Proposal(term, ByteString.copyFrom(entry));
    Optional<Division> group = division();
    if (group.isEmpty()) {
      return false;
    }
    Optional<Boolean> taken = submit(group.get(), proposal);
    while (taken.isEmpty()) {
      // Ratis refuses entries during a leadership transfer, which may yet fail.
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
      taken = submit(group.get(), proposal);
    }
    return taken.get();
  }

  /** Returns whether Ratis has accepted the entry; empty if it must be submitted again. */
  private Optional<Boolean> submit(Division group, ReplicatedMachine.Proposal proposal) {
    var request =
        RaftClientRequest.newBuilder()
            .setClientId(proposer)
            .setServerId(self.getId())
            .setGroupId(group.getMemberId().getGroupId())
            .setCallId(Peers.call())
            .setMessage(proposal)
            .setType(RaftClientRequest.writeRequestType())
            .build();
    try {
      CompletableFuture<RaftClientReply> answer =
          group.getRaftServer().submitClientRequestAsync(request);
      if (!answer.isDone()) {
        return Optional.of(true);
      }
      RaftClientReply reply = answer.join();
      return reply.getException() instanceof LeaderSteppingDownException
          ? Optional.empty()
          : Optional.of(reply.isSuccess());
    } catch (IOException | CompletionException e) {
      LOG.debug("not proposed", e);
      return Optional.of(false);
    }
  }

  @Override
  public void purge(LogPosition kept, long appliedByAll) {
    division().ifPresent(group -> purge(group, kept, appliedByAll));
  }

  private void purge(Division group, LogPosition kept, long appliedByAll) {
    try {
      Path folder = group.getRaftStorage().getStorageDir().getCurrentDir().toPath();
      // Entries that are kept for other nodes must not fill the disk.
      long spareBytes = folder.toFile().getUsableSpace() - config.minFreeBytes();
      long unneeded = LogSegment.before(folder, Math.min(config.catchUpBytes(), spareBytes));
      ((ReplicatedMachine) group.getStateMachine()).keep(kept);
      // Keep what any follower needs, including a joining node, and the entry just before that.
      long[] matches =
          Objects.requireNonNullElse(group.getInfo().getFollowerMatchIndices(), new long[0]);
      long needed = LongStream.of(matches).reduce(appliedByAll, Math::min);
      var _ = group.getRaftLog().purge(Math.min(kept.index(), Math.max(unneeded, needed - 1)));
    } catch (NoSuchFileException e) {
      LOG.debug("a segment was renamed or deleted in the meantime", e);
    } catch (IOException e) {
      LOG.warn("cannot determine the size of the Raft log; skipping the purge", e);
    }
  }

  // --- the cluster ------------------------------------------------------------------------------

  Optional<Division> division() {
    OwnServer now = own;
    return now == null ? Optional.empty() : now.division();
  }

  @Override
  public Standing standing() {
    Optional<Division> group = division();
    if (group.isEmpty()) {
      return Standing.outside(config.members());
    }
    DivisionInfo info = group.get().getInfo();
    LogPosition applied =
        ReplicatedMachine.position(group.get().getStateMachine().getLastAppliedTermIndex());
    long committed = group.get().getRaftLog().getLastCommittedIndex();
    return new Standing(
        role(info),
        info.getCurrentTerm(),
        Optional.ofNullable(info.getLeaderId()).map(RaftPeerId::toString),
        committed <= applied.index() ? applied : new LogPosition(info.getCurrentTerm(), committed),
        applied,
        group.get().getGroup().getPeers().stream().map(Peers::member).toList());
  }

  @Override
  public List<String> memberNames() {
    List<String> known = Replicator.super.memberNames();
    Membership joins = membership;
    return joins == null || known.contains(config.node()) ? known : joins.joined();
  }

  @Override
  public OptionalLong clusterId() {
    return division().stream()
        .mapToLong(group -> group.getMemberId().getGroupId().getUuid().getLeastSignificantBits())
        .findAny();
  }

  private static Role role(DivisionInfo info) {
    if (!info.isAlive()) {
      return Role.CLOSED;
    }
    if (info.isLeader()) {
      return Role.LEADER;
    }
    return info.getLeaderId() == null ? Role.CANDIDATE : Role.FOLLOWER;
  }

  @Override
  public CompletableFuture<Void> change(Change wanted) {
    var done = new CompletableFuture<Void>();
    Supervisor.startTask(
        "blipmq-change",
        () -> {
          try {
            carryOut(wanted, group());
            done.complete(null);
          } catch (IOException | RuntimeException | Error e) {
            done.completeExceptionally(e);
          }
        });
    return done;
  }

  private void carryOut(Change wanted, RaftGroup group) throws IOException {
    switch (wanted) {
      case Change.Add add -> {
        config.checkHost(add.member());
        if (!config.authenticatesNodes() && add.member().isPublic()) {
          throw new InvalidRequest(
              add.member().address()
                  + " is a public address; use a private one, or set cluster.secret or"
                  + " cluster.tls_ca");
        }
        refuseOtherAddress(group, add.member());
        Membership.configure(peers, group, Membership.with(Peers.peer(add.member())));
      }
      case Change.Remove remove -> {
        RaftPeer removed = node(group, remove.node());
        if (config.lacksSecondNode(group.getPeers().size() - 1)) {
          throw new Conflict(
              "only one node would remain, so nothing would be replicated; add another node first");
        }
        Membership.configure(peers, group, Membership.without(group, removed));
      }
      case Change.MoveLeader move ->
          lead(group, move.to().isEmpty() ? mostAdvanced(group) : node(group, move.to()).getId());
      case Change.StepDown() -> stepDown(division().orElseThrow());
    }
  }

  /** Refuses a new address for a member: Ratis would report success, but keep the old address. */
  private static void refuseOtherAddress(RaftGroup group, Member wanted) {
    RaftPeer known = group.getPeer(RaftPeerId.valueOf(wanted.node()));
    if (known != null && !known.getAddress().equals(wanted.address())) {
      throw new Conflict(
          "%s is already a member, at %s; to move it to %s, remove it first"
              .formatted(wanted.node(), known.getAddress(), wanted.address()));
    }
  }

  private void lead(RaftGroup group, RaftPeerId next) throws IOException {
    // Ask this node first: it is usually the leader, and a silent node would cost seconds.
    peers.tellLeader(
        group.getPeers().stream().sorted(Comparator.comparing(node -> !node.equals(self))).toList(),
        leader ->
            new TransferLeadershipRequest(
                peers.self(), leader, group.getGroupId(), Peers.call(), next, MOVE_MILLIS));
  }

  /**
   * Has a follower start an election. After Ratis' own way of stepping down, the old leader's timer
   * is the first to run out, and it is elected again and again.
   */
  private void stepDown(Division group) throws IOException {
    List<RaftPeer> ring = new ArrayList<>(group.getGroup().getPeers());
    ring.sort(Comparator.comparing(node -> node.getId().toString()));
    // Try the next node by name first, or two stalled nodes could pass the lead back and forth.
    Collections.rotate(ring, -ring.indexOf(self));
    for (RaftPeer next : ring) {
      if (!next.equals(self) && startsElection(group, next)) {
        return;
      }
    }
    LOG.warn("{} remains the leader: no other node is ready to take over", self.getId());
    throw new IOException("no other node is ready to lead");
  }

  private boolean startsElection(Division group, RaftPeer next) {
    var request =
        StartLeaderElectionRequestProto.newBuilder()
            .setLeaderLastEntry(group.getRaftLog().getLastEntryTermIndex().toProto())
            .setServerRequest(
                RaftRpcRequestProto.newBuilder()
                    .setRaftGroupId(
                        ProtoUtils.toRaftGroupIdProtoBuilder(group.getGroup().getGroupId()))
                    .setRequestorId(self.getId().toByteString())
                    .setReplyId(next.getId().toByteString()));
    try {
      var reply = group.getRaftServer().getServerRpc().startLeaderElection(request.build());
      return reply.getServerReply().getSuccess();
    } catch (IOException | RuntimeException e) {
      LOG.debug("no answer from {}", next, e);
      return false;
    }
  }

  /** Returns the responsive follower with the highest commit index. */
  private RaftPeerId mostAdvanced(RaftGroup group) throws IOException {
    Division division = division().orElseThrow();
    RaftPeerId leader = division.getInfo().getLeaderId();
    long timeoutMillis = 2 * config.electionTimeout().toMillis();
    List<ByteString> silentNodes =
        division.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
            .filter(follower -> follower.getLastRpcElapsedTimeMs() > timeoutMillis)
            .map(follower -> follower.getId().getId())
            .toList();
    return division.getCommitInfos().stream()
        .filter(info -> !silentNodes.contains(info.getServer().getId()))
        .filter(info -> !RaftPeerId.valueOf(info.getServer().getId()).equals(leader))
        .max(Comparator.comparingLong(info -> info.getCommitIndex()))
        .map(info -> RaftPeerId.valueOf(info.getServer().getId()))
        .orElseThrow(
            () -> new IOException("no other node responded; the members are " + group.getPeers()));
  }

  private RaftGroup group() throws IOException {
    return division()
        .map(Division::getGroup)
        .orElseThrow(() -> new IOException(config.node() + " is not in the cluster yet"));
  }

  private static RaftPeer node(RaftGroup group, String name) throws IOException {
    RaftPeer found = group.getPeer(RaftPeerId.valueOf(name));
    if (found == null) {
      Collection<RaftPeer> nodes = group.getPeers();
      throw new IOException("there is no node " + name + "; the nodes are " + nodes);
    }
    return found;
  }

  @Override
  public CompletableFuture<ByteBuffer> ask(String node, ByteBuffer question) {
    try {
      if (closed.getCount() == 0) {
        throw new IOException(config.node() + " has left the cluster");
      }
      return questions
          .ask(node, group(), ByteString.copyFrom(question))
          .whenComplete((ignored, failure) -> silent.asked(node, failure == null))
          .thenApply(ByteString::asReadOnlyByteBuffer);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  @Override
  public void close() {
    closed.countDown();
    Membership joins = membership;
    if (joins != null) {
      joins.close();
    }
    OwnServer now = own;
    if (now != null) {
      now.close();
    }
    peers.close();
    questions.close();
  }
}
