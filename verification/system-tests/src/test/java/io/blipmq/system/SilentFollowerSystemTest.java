package io.blipmq.system;

import static io.blipmq.system.LinkedBroker.await;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A frozen follower, like one without power, leaves its connections to the leader open. */
@Tag("slow")
@Timeout(300)
final class SilentFollowerSystemTest {
  @Test
  void itsWorkersGetNoMoreJobs(@TempDir Path folder) throws Exception {
    try (RunningCluster cluster = new RunningCluster(folder, 3).withSteadyLeader()) {
      String leader = cluster.start().leader();
      List<Daemon> followers =
          cluster.names().stream().filter(name -> !name.equals(leader)).map(cluster::node).toList();
      try (var lost = new ValkeySocket(followers.getFirst().port());
          var living = new ValkeySocket(followers.getLast().port());
          var producer = new ValkeySocket(cluster.node(leader).port())) {
        producer.call("PING");
        for (ValkeySocket worker : List.of(lost, living)) {
          worker.call("PING");
          worker.send(List.of(List.of("BRPOP", "jobs", "0")));
        }
        assertThat(redisClients(cluster, leader)).isEqualTo(3);

        String freeze = "kill -STOP " + followers.getFirst().process().pid();
        assertThat(new ProcessBuilder("sh", "-c", freeze).start().waitFor()).isZero();
        await().untilAsserted(() -> assertThat(redisClients(cluster, leader)).isEqualTo(2));

        producer.call("LPUSH", "jobs", "first", "second");
        assertThat(living.read().items().getLast().text()).isEqualTo("first");
        assertThat(living.call("RPOP", "jobs").text()).isEqualTo("second");
      } finally {
        followers.getFirst().kill();
      }
    }
  }

  private static int redisClients(RunningCluster cluster, String leader) throws IOException {
    String connections = cluster.send(leader, "GET", "/api/v1/connections", "").body();
    return connections.split("\"protocol\":\"redis\"", -1).length - 1;
  }
}
