package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Faults of Ratis that we work around, shown on one follower. */
class OwnServerIT {
  private final RaftGroupId group = RaftGroupId.randomId();
  private TestNode applier;
  private OwnServer own;
  private Division follower;

  @BeforeEach
  void start(@TempDir Path folder) throws IOException {
    List<Member> members = RatisReplicatorIT.members("a");
    applier = new TestNode("a", members, folder, Optional.empty());
    var config = ClusterConfig.of("a", members, "", folder.resolve("a"));
    own = OwnServer.start(config, Peers.peer(members.getFirst()), LogPosition.NONE, applier);
    own.enter(group);
    follower = own.division().orElseThrow();
  }

  @AfterEach
  void close() {
    own.close();
    applier.close();
  }

  @Test
  void storesAllOfARequestThatIsRepeatedWithMoreEntries() throws IOException {
    var first = append(1);
    var longer = append(5);

    assertThat(first.join().getMatchIndex()).isZero();
    assertThat(longer.join().getMatchIndex()).isEqualTo(4);
    assertThat(follower.getRaftLog().getNextIndex()).isEqualTo(5);
  }

  private CompletableFuture<AppendEntriesReplyProto> append(int entries) throws IOException {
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
    return follower.getRaftServer().appendEntriesAsync(request.build());
  }

  @Test
  void cacheEvictionEndsBeforeTheLogIsLockedForClosing() throws InterruptedException {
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
