package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/** Upgrades three nodes from the last release to this build, one at a time. */
@Tag("slow")
@Timeout(1200)
final class RollingUpgradeSystemTest {
  @Test
  void keepsJobsLeasesAndListsWhicheverReleaseLeads(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path folder) throws Exception {
    Path earlier = EarlierRelease.last().jar();
    try (RunningCluster cluster = new RunningCluster(folder, 3).withSteadyLeader()) {
      cluster.names().forEach(name -> cluster.node(name).useJar(earlier));
      Workload workload = new Workload(cluster.start());
      workload.runOn("n1");

      for (String follower : List.of("n2", "n3")) {
        upgrade(cluster, follower);
        workload.runOn("n1");
        workload.runOn(follower);
        // The earlier release takes over a log that this build has written to.
        workload.runOn("n1");
      }
      workload.runOn("n2");
      upgrade(cluster, "n1");
      workload.runOn("n1");

      cluster.node("n1").kill();
      workload.runOn(cluster.leader());
      workload.drain();
    }
  }

  private static void upgrade(RunningCluster cluster, String name) throws InterruptedException {
    Daemon node = cluster.node(name);
    assertThat(node.stop()).as(node.errors()).isZero();
    node.useJar(Daemon.jar());
    node.start();
    cluster.awaitReady(name);
  }

  /** Uses a job queue and a Redis list, and compares them with a model. One thread. */
  private static final class Workload {
    private static final Pattern JOB =
        Pattern.compile("\"receipt\":(\"[^\"]+\").*?\"payload\":\"([^\"]+)\"");
    private static final String RECEIVE = "receive?group=g&preset=jobs&ack_deadline_ms=3600000&";

    private final RunningCluster cluster;
    private final Set<String> waitingJobs = new HashSet<>();
    private final List<String> heldReceipts = new ArrayList<>();
    private final List<String> settledReceipts = new ArrayList<>();
    private final List<String> list = new ArrayList<>();
    private final PostponedJobs postponed;
    private String leader = "";
    private int sequence;

    Workload(RunningCluster cluster) {
      this.cluster = cluster;
      postponed = new PostponedJobs(cluster);
    }

    /** Makes that node the leader, checks its state, and adds waiting, held and settled work. */
    void runOn(String node) throws IOException {
      cluster.moveLeaderTo(node);
      leader = node;
      checkReceipts();
      for (int i = 0; i < 15; i++) {
        String job = "job-" + sequence++;
        post("messages", job);
        waitingJobs.add(job);
      }
      receive(10);
      // The oldest lease comes from the first leader; the newest ones leave a gap when settled.
      settle(heldReceipts.subList(0, 1));
      settle(heldReceipts.subList(heldReceipts.size() - 3, heldReceipts.size()));
      useList();
      postponed.runOn(node);
      assertThat(cluster.leader()).as("the node that served this step").isEqualTo(node);
    }

    /** Receives and settles all remaining jobs, and checks that there are no others. */
    void drain() throws IOException {
      postponed.drain();
      receive(waitingJobs.size());
      settle(heldReceipts);
      assertThat(post(RECEIVE + "wait=2s", "")).contains("\"messages\":[]");
    }

    private void checkReceipts() throws IOException {
      if (!settledReceipts.isEmpty()) {
        assertThat(post("extend", body(heldReceipts)))
            .contains("\"extended\":" + heldReceipts.size() + ",");
        assertThat(post("ack", body(settledReceipts))).contains("\"settled\":0,");
      }
    }

    private void receive(int count) throws IOException {
      int missing = count;
      while (missing > 0) {
        List<MatchResult> jobs =
            JOB.matcher(post(RECEIVE + "wait=15s&max=" + missing, "")).results().toList();
        assertThat(jobs).as("%s delivers some of %s", leader, waitingJobs).isNotEmpty();
        for (MatchResult job : jobs) {
          assertThat(waitingJobs.remove(job.group(2)))
              .as("%s from %s is neither held nor settled", job.group(2), leader)
              .isTrue();
          heldReceipts.add(job.group(1));
        }
        missing -= jobs.size();
      }
    }

    private void settle(List<String> receipts) throws IOException {
      assertThat(post("ack", body(receipts))).contains("\"settled\":" + receipts.size() + ",");
      settledReceipts.addAll(receipts);
      receipts.clear();
    }

    private void useList() {
      try (Jedis redis = new Jedis("127.0.0.1", cluster.node(leader).port(), 20_000)) {
        assertThat(redis.lrange("list", 0, -1)).as("the list on %s", leader).isEqualTo(list);
        for (int i = 0; i < 5; i++) {
          list.add("item-" + sequence++);
          assertThat(redis.rpush("list", list.getLast())).isEqualTo(list.size());
        }
        assertThat(redis.lpop("list")).isEqualTo(list.removeFirst());
        assertThat(redis.rpop("list")).isEqualTo(list.removeLast());
      }
    }

    private static String body(List<String> receipts) {
      return "{\"receipts\":[" + String.join(",", receipts) + "]}";
    }

    private String post(String path, String body) throws IOException {
      HttpResponse<String> reply =
          cluster.send(leader, "POST", "/api/v1/topics/jobs/" + path, body);
      assertThat(reply.statusCode()).as("%s on %s: %s", path, leader, reply.body()).isEqualTo(200);
      return reply.body();
    }
  }
}
