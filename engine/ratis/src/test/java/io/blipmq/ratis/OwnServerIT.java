package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Faults of Ratis that we work around, shown on one follower. */
class OwnServerIT {
  private static final String BEFORE_FIRST_WRITE = "SegmentedRaftLogWorker.runWorker";

  /** The follower writes nothing until this is completed. */
  private final CompletableFuture<Boolean> disk = new CompletableFuture<>();

  private final RaftGroupId group = RaftGroupId.randomId();
  private String address;
  private TestNode applier;
  private OwnServer own;
  private Division follower;
  private ClusterConfig config;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    List<Member> members = RatisReplicatorIT.members("a");
    applier = new TestNode("a", members, folder, Optional.empty());
    config = ClusterConfig.of("a", members, "", folder.resolve("a"));
    own = startServer();
    CodeInjectionForTesting.put(BEFORE_FIRST_WRITE, (_, _, _) -> disk.join());
    address = members.getFirst().address();
    own.enter(group);
    follower = own.division().orElseThrow();
  }

  private OwnServer startServer() throws IOException {
    return OwnServer.start(
        config,
        Peers.peer(config.members().getFirst()),
        LogPosition.NONE,
        applier,
        new NodePort(NodeSecurity.of(config)),
        new Parameters());
  }

  @AfterEach
  void close() {
    CodeInjectionForTesting.remove(BEFORE_FIRST_WRITE);
    disk.complete(true);
    own.close();
    applier.close();
  }

  @Test
  @Tag("slow")
  void storesAllOfARequestThatIsRepeatedWithMoreEntries() throws IOException {
    var first = append(1);
    var longer = append(5);
    disk.complete(true);

    assertThat(first.join().getMatchIndex()).isZero();
    assertThat(longer.join().getMatchIndex()).isEqualTo(4);
    assertThat(follower.getRaftLog().getNextIndex()).isEqualTo(5);
  }

  @Test
  void acknowledgesRepeatedEntriesOnlyWhenTheyAreSynced() throws Exception {
    var first = append(2);

    var early = appendOnNewConnection(2);
    assertThat(early.getResult()).isEqualTo(AppendResult.INCONSISTENCY);
    assertThat(early.getNextIndex()).isZero();

    disk.complete(true);
    first.join();
    assertThat(appendOnNewConnection(2).getMatchIndex()).isEqualTo(1);
  }

  @Test
  @Tag("slow")
  void keepsItsTermWhenAFullDiskHasEmptiedRatisFile() throws IOException {
    Path meta = closeInTermOne();

    Files.write(meta, new byte[0]);
    LogRepair.repair(config.folder(), "a", 0);

    assertThat(meta).content().isEqualTo("term=1\nvotedFor=a\n");
    assertThat(config.folder().resolve(ClusterConfig.LOST)).doesNotExist();
    own = startServer();
  }

  @Test
  @Tag("slow")
  @Tag("expects:cluster_log_damaged")
  void joinsAnewWhenItWasKilledBeforeItCouldNoteItsTerm() throws IOException {
    Path meta = closeInTermOne();
    byte[] intact = Files.readAllBytes(meta);
    LogRepair.repair(config.folder(), "a", 0);
    assertThat(meta).hasBinaryContent(intact);

    Files.write(meta, new byte[0]);
    LogRepair.repair(config.folder(), "a", 0);

    assertThat(meta).doesNotExist();
    assertThat(config.folder().resolve(ClusterConfig.LOST)).exists();
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\10\1\20"})
  void findsItsMembersInTheLogWhenAFullDiskHasCutTheirFileShort(String rest) throws IOException {
    disk.complete(true);
    RaftPeer self = Peers.peer(config.members().getFirst());
    var request = request(1).toBuilder();
    request.getEntriesBuilder(0).getConfigurationEntryBuilder().addPeers(self.getRaftPeerProto());
    follower.getRaftServer().appendEntriesAsync(request.build()).join();
    own.close();

    Files.writeString(config.folder().resolve(group.getUuid() + "/current/raft-meta.conf"), rest);
    LogRepair.repair(config.folder(), "a", 0);
    own = startServer();

    assertThat(own.isMember()).isTrue();
  }

  /** Returns the file in which Ratis keeps the term. */
  private Path closeInTermOne() throws IOException {
    disk.complete(true);
    append(1).join();
    own.close();
    return config.folder().resolve(group.getUuid() + "/current/raft-meta");
  }

  private AppendEntriesReplyProto appendOnNewConnection(int entries) throws Exception {
    var channel = NettyChannelBuilder.forTarget(address).usePlaintext().build();
    try {
      var call = RaftServerProtocolServiceGrpc.newBlockingV2Stub(channel).appendEntries();
      call.write(request(entries));
      return call.read();
    } finally {
      channel.shutdownNow();
    }
  }

  private CompletableFuture<AppendEntriesReplyProto> append(int entries) throws IOException {
    return follower.getRaftServer().appendEntriesAsync(request(entries));
  }

  private AppendEntriesRequestProto request(int entries) {
    var request = AppendEntriesRequestProto.newBuilder().setLeaderTerm(1).setLeaderCommit(-1);
    request
        .getServerRequestBuilder()
        .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(group))
        .setRequestorId(RaftPeerId.valueOf("leader").toByteString())
        .setReplyId(follower.getId().toByteString());
    for (int i = 0; i < entries; i++) {
      request
          .addEntriesBuilder()
          .setTerm(1)
          .setIndex(i)
          .getMetadataEntryBuilder()
          .setCommitIndex(0);
    }
    return request.build();
  }

  @Test
  @Tag("slow")
  void cacheEvictionEndsBeforeTheLogIsLockedForClosing() throws InterruptedException {
    disk.complete(true);
    Thread eviction =
        Thread.getAllStackTraces().keySet().stream()
            .filter(thread -> thread.getName().contains(group + "-cacheEviction"))
            .findAny()
            .orElseThrow();
    var closing = new Thread(own::close);

    try (var _ = ((RaftLogBase) follower.getRaftLog()).readLock()) {
      closing.start();
      assertThat(eviction.join(Duration.ofSeconds(20))).isTrue();
    } finally {
      closing.join();
    }
  }
}
