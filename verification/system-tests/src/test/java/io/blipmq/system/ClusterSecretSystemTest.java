package io.blipmq.system;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clusters whose nodes prove a secret to each other. */
@Tag("slow")
final class ClusterSecretSystemTest {
  private static final String SECRET = "the-secret-that-all-nodes-prove-to-each-other";
  private static final String OWN = "BLIPMQ_CLUSTER_SECRET";
  private static final String ACCEPTED = "BLIPMQ_CLUSTER_ACCEPTED_SECRET";
  private static final String OPEN = "BLIPMQ_CLUSTER_ALLOW_UNAUTHENTICATED_NODES";
  private static final String ORDERS = "/api/v1/topics/orders/messages";
  private static final Pattern PAYLOAD = Pattern.compile("\"payload\":\"([^\"]+)\"");
  private static final Duration LONG = Duration.ofSeconds(90);

  @TempDir Path folder;

  @Test
  @Timeout(300)
  void aNodeWithoutTheSecretNeitherJoinsNorRelays() throws Exception {
    try (RunningCluster cluster = new RunningCluster(folder, 2).withSteadyLeader()) {
      cluster.names().forEach(name -> cluster.node(name).with(OWN, SECRET));
      String follower = cluster.start().follower();
      assertThat(cluster.send(follower, "POST", ORDERS, "private").statusCode()).isEqualTo(200);
      assertThat(stored(cluster)).containsExactly("private");
      assertClosed(cluster);
    }
  }

  /** Follows "The nodes' secret" of docs/cluster.md. */
  @Test
  @Timeout(1200)
  void threeNodesRollToTheSecretUnderLoad() throws Exception {
    Path earlier = EarlierRelease.last().jar();
    try (RunningCluster cluster = new RunningCluster(folder, 3).withSteadyLeader()) {
      cluster.names().forEach(name -> cluster.node(name).useJar(earlier));
      Load load = new Load(cluster.start());
      try (load) {
        load.awaitProgress();
        roll(
            cluster,
            load,
            node -> {
              node.useJar(Daemon.jar());
              node.with(ACCEPTED, SECRET).with(OPEN, "true");
            });
        roll(cluster, load, node -> node.with(OWN, SECRET).without(ACCEPTED));
        roll(cluster, load, node -> node.without(OPEN));
      }
      assertThat(stored(cluster)).containsAll(load.confirmed);
      assertClosed(cluster);
    }
  }

  /**
   * Restarts each node. The first one then leads, so both kinds of leader meet both of follower.
   */
  private static void roll(RunningCluster cluster, Load load, Consumer<Daemon> change)
      throws Exception {
    cluster.moveLeaderTo("n3");
    for (String name : cluster.names()) {
      Daemon node = cluster.node(name);
      assertThat(node.stop()).as(node.errors()).isZero();
      change.accept(node);
      node.start();
      cluster.awaitReady(name);
      load.awaitProgress();
      cluster.moveLeaderTo("n1");
      load.awaitProgress();
    }
  }

  private static Set<String> stored(RunningCluster cluster) throws IOException {
    Set<String> all = new HashSet<>();
    List<MatchResult> page;
    int offset = 0;
    do {
      String path = ORDERS + "?max=100&from=offset:" + offset;
      page =
          PAYLOAD
              .matcher(cluster.send(cluster.leader(), "GET", path, "").body())
              .results()
              .toList();
      page.forEach(one -> all.add(one.group(1)));
      offset += page.size();
    } while (!page.isEmpty());
    return all;
  }

  /** Checks that relays without the secret are refused, and that another node does not get in. */
  private void assertClosed(RunningCluster cluster) throws Exception {
    String leader = cluster.leader();
    String members = cluster.node(leader).setting("BLIPMQ_CLUSTER_NODES");
    int port = Integer.parseInt(members.replaceFirst(".*" + leader + "=[^:]+:(\\d+).*", "$1"));
    for (String greeting : List.of("BLIPRLY1C", "BLIPRLY1T")) {
      try (var relay = new Socket(InetAddress.getLoopbackAddress(), port)) {
        relay.getOutputStream().write(greeting.getBytes(US_ASCII));
        assertThat(relay.getInputStream().read()).as(greeting).isNegative();
      }
    }
    try (Daemon outsider =
        Daemon.in(Files.createDirectory(folder.resolve("n9")))
            .with("PORT", String.valueOf(Ports.reserve()))
            .with("BLIPMQ_CLUSTER_NODE", "n9")
            .with("BLIPMQ_CLUSTER_NODES", members + ",n9=127.0.0.1:" + Ports.reserve())
            .asNode()
            .start()) {
      await().atMost(LONG).until(() -> outsider.output().contains("waiting for n1 (127.0.0.1"));
      await()
          .atMost(LONG)
          .until(() -> cluster.node(leader).output().contains("event=cluster_node_refused"));
      assertThat(cluster.send(leader, "GET", "/api/v1/cluster", "").body()).doesNotContain("n9");
    }
  }

  /** Keeps publishing through every node, and notes what is confirmed. */
  private static final class Load implements AutoCloseable {
    /** A faster load would take the processor from the node that starts. */
    private static final Duration PAUSE = Duration.ofMillis(150);

    final Set<String> confirmed = ConcurrentHashMap.newKeySet();
    private final Set<String> serving = ConcurrentHashMap.newKeySet();
    private final RunningCluster cluster;
    private final List<Thread> publishers;
    private volatile boolean closed;

    Load(RunningCluster cluster) {
      this.cluster = cluster;
      publishers =
          cluster.names().stream()
              .map(name -> Thread.ofVirtual().start(() -> publish(name)))
              .toList();
    }

    private void publish(String node) {
      URI orders = URI.create("http://127.0.0.1:" + cluster.node(node).setting("PORT") + ORDERS);
      try (HttpClient http = HttpClient.newHttpClient()) {
        for (int i = 0; !closed; i++) {
          String order = node + "-" + i;
          var request =
              HttpRequest.newBuilder(orders)
                  .timeout(Duration.ofSeconds(20))
                  .POST(BodyPublishers.ofString(order));
          int status =
              http.sendAsync(request.build(), BodyHandlers.discarding())
                  .handle((reply, failure) -> failure == null ? reply.statusCode() : 0)
                  .join();
          if (status == 200) {
            confirmed.add(order);
            serving.add(node);
          }
          LockSupport.parkNanos(PAUSE.toNanos());
        }
      }
    }

    /** Waits until each node, as the leader or by relaying, has confirmed another message. */
    void awaitProgress() {
      serving.clear();
      await("confirmations").atMost(LONG).until(() -> serving.containsAll(cluster.names()));
    }

    @Override
    public void close() {
      closed = true;
      await().atMost(LONG).until(() -> publishers.stream().noneMatch(Thread::isAlive));
    }
  }
}
