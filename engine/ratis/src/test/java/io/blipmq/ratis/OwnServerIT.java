package io.blipmq.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.cluster.ClusterConfig;
import io.blipmq.cluster.LogPosition;
import io.blipmq.cluster.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnServerIT {
  @Test
  void cacheEvictionEndsBeforeTheLogIsLockedForClosing(@TempDir Path folder) throws Exception {
    List<Member> members = RatisReplicatorIT.members("a");
    try (var applier = new TestNode("a", members, folder, Optional.empty())) {
      var config = ClusterConfig.of("a", members, "", folder.resolve("a"));
      var own = OwnServer.start(config, Peers.peer(members.getFirst()), LogPosition.NONE, applier);
      RaftGroupId group = RaftGroupId.randomId();
      own.enter(group);
      Thread eviction =
          Thread.getAllStackTraces().keySet().stream()
              .filter(thread -> thread.getName().contains(group + "-cacheEviction"))
              .findAny()
              .orElseThrow();
      var closing = new Thread(own::close);

      try (var _ = ((RaftLogBase) own.division().orElseThrow().getRaftLog()).readLock()) {
        closing.start();
        assertThat(eviction.join(Duration.ofSeconds(20))).isTrue();
      } finally {
        closing.join();
      }
    }
  }
}
