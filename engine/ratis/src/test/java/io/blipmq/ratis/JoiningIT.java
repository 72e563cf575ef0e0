package io.blipmq.ratis;

import static io.blipmq.ratis.Nodes.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.Change;
import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** How nodes find and keep their connections to a founder. */
@Tag("slow")
class JoiningIT {
  private final List<Member> members = RatisReplicatorIT.members("a", "b", "c");
  private final List<Runnable> closers = new ArrayList<>();
  @TempDir Path folder;

  @AfterEach
  void close() {
    Nodes.closeAll(closers, Runnable::run);
  }

  private TestNode start(String name, List<Member> known) {
    var node = new TestNode(name, known, folder, Optional.empty());
    closers.add(node::close);
    node.start();
    return node;
  }

  private TestNode founder() {
    TestNode founder = start("a", members.subList(0, 1));
    await().until(() -> founder.leads > 0);
    return founder;
  }

  /** A node that has entered the founder's group, does not ask to join, and holds no elections. */
  private Division entered(Member member) throws IOException {
    Path own = Files.createDirectories(folder.resolve(member.node()));
    var config =
        new ClusterConfig(
            member.node(), members, "", own, Duration.ofHours(1), 0, 0, Optional.empty());
    var applier = new TestNode(member.node(), members, folder, Optional.empty());
    applier.copy = _ -> CompletableFuture.completedFuture(LogPosition.NONE);
    OwnServer server =
        OwnServer.start(
            config,
            Peers.peer(member),
            LogPosition.NONE,
            applier,
            new NodePort(NodeSecurity.of(config)),
            new Parameters());
    closers.add(server::close);
    closers.add(applier::close);
    server.enter(foundersGroup());
    return server.division().orElseThrow();
  }

  private RaftGroupId foundersGroup() throws IOException {
    try (var peers = new Peers(new RaftProperties(), new Parameters())) {
      return await()
          .ignoreExceptions()
          .until(() -> peers.groups(Peers.peer(members.getFirst())).getFirst(), _ -> true);
    }
  }

  /** Gives a node the founder's only entry, as an attempt to join does before it times out. */
  private void sendFirstEntry(Division to) throws IOException {
    var request = AppendEntriesRequestProto.newBuilder().setLeaderTerm(1).setInitializing(true);
    request
        .getServerRequestBuilder()
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(to.getMemberId().getGroupId()))
        .setRequestorId(Peers.peer(members.getFirst()).getId().toByteString())
        .setReplyId(to.getId().toByteString());
    var entry = request.addEntriesBuilder().setTerm(1).setIndex(0);
    entry
        .getConfigurationEntryBuilder()
        .addPeers(Peers.peer(members.getFirst()).getRaftPeerProto());
    to.getRaftServer().appendEntries(request.build());
    request.clearEntries().getPreviousLogBuilder().setTerm(1).setIndex(0);
    to.getRaftServer().appendEntries(request.setLeaderCommit(0).build());
    assertThat(to.getRaftLog().getLastCommittedIndex()).isZero();
  }

  private static void add(TestNode founder, Member member) {
    await()
        .ignoreExceptions()
        .until(() -> founder.replicator.change(new Change.Add(member)).join() == null);
  }

  @Test
  void aNodeJoinsThatHasAllEntriesFromAnEarlierAttempt() throws IOException {
    TestNode founder = founder();
    sendFirstEntry(entered(members.get(1)));

    add(founder, members.get(1));

    assertThat(founder.replicator.standing().members()).hasSize(2);
  }

  @Test
  void aNodeJoinsWhenTheFounderLosesItsDiskMeanwhile() throws IOException {
    TestNode founder = founder();
    List<Member> two = members.subList(0, 2);
    var joiner = new TestNode("b", two, folder, Optional.empty());
    closers.add(joiner::close);
    var copy = new CompletableFuture<LogPosition>();
    var asked = new CompletableFuture<Boolean>();
    joiner.copy =
        _ -> asked.complete(true) ? copy : CompletableFuture.completedFuture(LogPosition.NONE);
    joiner.start();
    await().until(asked::isDone);

    founder.wipe();
    copy.cancel(false);
    TestNode again = start("a", two);

    await()
        .until(() ->
            again.replicator.standing().members().size() == 2 && again.leads + joiner.leads > 0);
  }

  @Test
  void theLeaderReplacesConnectionsThatFallSilent() throws IOException {
    TestNode leader = founder();
    entered(members.get(1));
    Division far = entered(members.get(2));
    try (var proxy = new FreezingProxy(members.get(2).port())) {
      add(leader, members.get(1));
      add(leader, new Member("c", proxy.address()));

      proxy.freeze();
      await().until(() -> leader.propose("entry") && !leader.journal.isEmpty());

      long index = leader.stored.index();
      await().until(() -> far.getRaftLog().getLastCommittedIndex() >= index);
    }
  }

  @Test
  void aHostNameMayHaveAnUnderscore() {
    Surroundings.prepare();
    var node = new Member("a", "project_broker_1:7900");
    var channel = NettyChannelBuilder.forTarget(node.address()).usePlaintext().build();
    closers.add(channel::shutdownNow);

    assertThat(channel.authority()).isEqualTo(node.address());
    assertThat(
            RatisSettings.of(ClusterConfig.of("a", List.of(node), "", folder), node)
                .get("raft.grpc.server.host"))
        .isEqualTo("project_broker_1");
  }
}
