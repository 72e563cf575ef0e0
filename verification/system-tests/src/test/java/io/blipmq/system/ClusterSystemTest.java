package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Durability;
import io.blipmq.api.Job;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three brokers that are one cluster, as their clients see them. */
@Timeout(300) // each wait has a limit of its own
@Tag("slow")
class ClusterSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  /** The last node, which {@link RunningCluster#follower} never returns. */
  private static final String REDIRECTING = "n3";

  @TempDir static Path folder;
  private static RunningCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = new RunningCluster(folder, 3);
    cluster.node(REDIRECTING).with("BLIPMQ_CLUSTER_RELAY", "false");
    cluster.start();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  // ---- clients go on, whatever becomes of the leader

  /** One that publishes and one that reads, from before a change of the cluster until after it. */
  private static final class Traffic implements AutoCloseable {
    private final String topic;
    private final BlipMQ publisher = cluster.client();
    private final BlipMQ reader = cluster.client();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final AtomicBoolean enough = new AtomicBoolean();
    private final AtomicInteger confirmed = new AtomicInteger();
    private final BitSet read = new BitSet();
    private final Consumer consumer;
    private final Future<Void> published;
    private volatile Duration pause = Duration.ZERO;

    Traffic(String topic) {
      this.topic = topic;
      this.consumer = reader.topic(topic).subscribe(SubscribeOptions.group("g"));
      this.published = threads.submit((Callable<Void>) this::publish);
    }

    private Void publish() throws Exception {
      List<Future<Confirmation>> window = new ArrayList<>();
      while (!enough.get()) {
        int from = confirmed.get();
        for (int i = from; i < from + 50; i++) {
          window.add(publisher.topic(topic).publishAsync(Message.of(String.valueOf(i))));
        }
        for (Future<Confirmation> each : window) {
          assertThat(each.get().durability()).isEqualTo(Durability.REPLICATED);
        }
        window.clear();
        confirmed.addAndGet(50);
        LockSupport.parkNanos(pause.toNanos());
      }
      return null;
    }

    /** Starts a node. Traffic is slow while its JVM starts, and at full speed as it catches up. */
    void start(String name) {
      pause = Duration.ofMillis(100);
      cluster.node(name).start();
      pause = Duration.ZERO;
      cluster.awaitReady(name);
    }

    void restart(String name) throws InterruptedException {
      assertThat(cluster.node(name).stop()).isZero();
      start(name);
    }

    /** Waits until more has been confirmed than now. */
    void goesOn() {
      int before = confirmed.get();
      await("publishes are confirmed")
          .atMost(LONG)
          .until(() -> published.isDone() || confirmed.get() > before);
    }

    /** Whoever reads gets everything that was confirmed. */
    void check() throws Exception {
      enough.set(true);
      published.get();
      int all = confirmed.get();
      while (read.cardinality() < all) {
        List<Delivery> batch = consumer.receiveBatch(100, Duration.ofSeconds(30));
        assertThat(batch).as("nothing came for 30 s after %d", read.cardinality()).isNotEmpty();
        batch.forEach(delivery -> read.set(Integer.parseInt(delivery.text())));
        var _ = consumer.settle(new Settlement.Accept(batch));
      }
      assertThat(read.length()).isEqualTo(all);
    }

    @Override
    public void close() {
      enough.set(true);
      publisher.close();
      reader.close();
      threads.close();
    }
  }

  @Test
  void confirmedMessagesSurviveTheLeaderAndClientsFailOver() throws Exception {
    try (Traffic traffic = new Traffic("kill")) {
      traffic.goesOn();
      Message once = Message.builder("once").dedupId("id").build();
      assertThat(traffic.publisher.topic("ids").publishAsync(once).get().count()).isOne();
      Job job = traffic.publisher.enqueue("awaited", Message.builder("job").keepResult().build());
      Future<JobStatus> awaited = traffic.threads.submit(() -> job.await(LONG.multipliedBy(3)));
      String killed = cluster.leader();
      cluster.node(killed).kill();
      traffic.goesOn();
      try (Consumer worker = traffic.publisher.subscribe("awaited", SubscribeOptions.group("g"))) {
        Delivery taken = worker.receive();
        traffic.publisher.reply(taken, Message.of("result")).join();
        worker.ack(taken);
        assertThat(awaited.get().result().map(Message::text)).hasValue("result");
      }
      assertThat(cluster.leader()).isNotEqualTo(killed);
      assertThat(traffic.publisher.topic("ids").publishAsync(once).get().offset())
          .as("the next leader knows the id")
          .isEqualTo(Confirmation.UNKNOWN_OFFSET);
      traffic.start(killed);
      traffic.goesOn();
      traffic.check();
    }
  }

  @Test
  void eachNodeCanBeRestartedWhileClientsGoOn() throws Exception {
    try (Traffic traffic = new Traffic("rolling")) {
      traffic.goesOn();
      String last = cluster.leader();
      for (String name : cluster.names()) {
        if (!name.equals(last)) {
          traffic.restart(name);
          traffic.goesOn();
        }
      }
      cluster.moveLeader();
      traffic.restart(last);
      traffic.goesOn();
      traffic.check();
    }
  }

  // ---- what a node says that does not lead

  @Test
  void aNodeThatFollowsRelaysOrSaysWhoLeads() throws Exception {
    String leader = cluster.leader();
    String follower = cluster.follower();
    String address = "127.0.0.1:" + cluster.node(leader).port();
    await().atMost(LONG).until(() -> leaderAddress(follower).contains(address));

    assertThat(cluster.send(follower, "POST", "/api/v1/topics/t/messages", "x").statusCode())
        .isEqualTo(200);
    // HELLO of the native protocol is answered with NACK 421 and the address.
    assertThat(says(follower, "0000000B 01 0000000000000001 0002"))
        .startsWith(HexFormat.of().parseHex("000000"))
        .containsSequence(address.getBytes(StandardCharsets.US_ASCII));
    // MQTT is accepted: CONNECT, then DISCONNECT.
    assertThat(says(follower, "100d 0004 4d515454 04 02 0000 0001 61 e000"))
        .containsExactly(0x20, 2, 0, 0);
  }

  @Test
  void aFollowerThatDoesNotRelayNamesTheLeader() throws Exception {
    if (cluster.leader().equals(REDIRECTING)) {
      cluster.moveLeader();
    }
    // The follower may not have heard of the leader yet.
    await()
        .atMost(LONG)
        .untilAsserted(() -> {
          String address = "127.0.0.1:" + cluster.node(cluster.leader()).port();
          var moved = cluster.send(REDIRECTING, "GET", "/api/v1/topics", "");
          assertThat(moved.statusCode()).isEqualTo(307);
          assertThat(moved.headers().firstValue("location"))
              .hasValue("//" + address + "/api/v1/topics");
          byte[] connack = says(REDIRECTING, "100e 0004 4d515454 05 02 0000 00 0001 61 e000");
          assertThat(connack)
              .startsWith(0x20, connack.length - 2, 0, 0x9C)
              .endsWith(address.getBytes(StandardCharsets.US_ASCII));
        });
  }

  private static String leaderAddress(String node) throws Exception {
    return cluster.send(node, "GET", "/api/v1/cluster", "").body();
  }

  /** What a node answers to these bytes, before it closes the connection. */
  private static byte[] says(String node, String hex) throws Exception {
    try (Socket socket = cluster.node(node).socket()) {
      socket.getOutputStream().write(HexFormat.of().parseHex(hex.replace(" ", "")));
      return socket.getInputStream().readAllBytes();
    }
  }

  @Test
  void pagesSayWhatANodeDoes() throws Exception {
    String leader = cluster.leader();
    String follower = cluster.follower();
    assertThat(cluster.status(leader, "/readyz")).isEqualTo(200);
    assertThat(cluster.status(follower, "/leaderz")).isEqualTo(503);
    assertThat(cluster.metrics(leader)).contains("blipmq_cluster_role{role=\"leader\"} 1\n");
    assertThat(cluster.metrics(follower))
        .contains("blipmq_cluster_role{role=\"follower\"} 1\n", "blipmq_wal_appends_total ");
    assertThat(cluster.send(leader, "GET", "/api/v1/cluster", "").body())
        .contains("\"role\":\"leader\"", "\"leader\":\"" + leader + "\"", "\"caught_up\":true");
  }
}
