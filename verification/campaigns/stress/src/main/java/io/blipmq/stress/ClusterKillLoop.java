package io.blipmq.stress;

import io.blipmq.api.BlipException;
import io.blipmq.api.Durability;
import io.blipmq.testkit.Promises;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.eclipse.paho.client.mqttv3.MqttException;

/**
 * Injects one {@link Fault} after another into a cluster under load, and checks its guarantees from
 * outside. Arguments: the broker's jar, a folder, {@code loopback} or {@code namespaces}, the
 * faults, how often, and the seed. Exits with 0 if every guarantee held.
 */
final class ClusterKillLoop {
  private static final int DRAIN_ROUNDS = 10;
  private static final int WIPE_ROUNDS = 5;

  private final Random random;
  private final ClusterProcesses cluster;
  private final KillLoopLoad load;
  private final OtherProtocols others;
  private final KillLoopWorkers workers;
  private final KillLoopCompaction compaction;
  private int snapshots;
  private final FailoverProbe probe = new FailoverProbe();
  private final List<Long> outagesMillis = new ArrayList<>();

  private ClusterKillLoop(ClusterProcesses cluster, long seed, Path folder, Path jar) {
    this.cluster = cluster;
    random = new Random(seed);
    load =
        new KillLoopLoad(cluster::client, new Promises(Durability.REPLICATED, false), seed, true);
    others = new OtherProtocols(load);
    workers = new KillLoopWorkers(load, seed);
    compaction = new KillLoopCompaction(load, cluster::client, folder, jar);
  }

  /** Runs the test. */
  public static void main(String[] arguments) throws IOException {
    Path folder = Path.of(arguments[1]);
    var cluster =
        new ClusterProcesses(folder, Path.of(arguments[0]), arguments[2].equals("namespaces"));
    List<Fault> faults =
        arguments[3].equals("all")
            ? List.of(Fault.values())
            : Stream.of(arguments[3].split(",", -1)).map(Fault::valueOf).toList();
    int rounds = faults.size() * Integer.parseInt(arguments[4]);
    long seed = Long.parseLong(arguments[5]);
    System.out.printf("cluster: %d rounds, seed %d, in %s%n", rounds, seed, folder);
    var loop = new ClusterKillLoop(cluster, seed, folder, Path.of(arguments[0]));
    // Stop the brokers even if this program is interrupted.
    Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
    // Not on the common pool, which the hook needs to see a broker end.
    CompletableFuture.delayedExecutor(
            15 + 2L * rounds, TimeUnit.MINUTES, Thread::startVirtualThread)
        .execute(() -> {
          System.out.printf("cluster: FAILED with seed %d: it hangs; see %s%n", seed, folder);
          System.exit(1);
        });
    try {
      loop.run(
          faults,
          rounds,
          arguments[2].equals("loopback") && faults.equals(List.of(Fault.LEADER_KILLED)));
      System.out.println("cluster: passed: " + loop.summary());
      System.exit(0);
    } catch (AssertionError | Exception e) {
      System.out.printf("cluster: FAILED with seed %d; see %s%n", seed, folder);
      e.printStackTrace();
      System.exit(1);
    }
  }

  private String summary() {
    List<Long> sorted = outagesMillis.stream().sorted().toList();
    return "%s; %s; %s; %s, %d nodes caught up by snapshot; outages of %d ms in the median, %d at the worst"
        .formatted(
            load.summary(),
            others.summary(),
            workers.summary(),
            compaction.summary(),
            snapshots,
            sorted.get(sorted.size() / 2),
            sorted.getLast());
  }

  private interface Step {
    void run() throws MqttException;
  }

  /** Nodes that have just started may hold an election at any time. */
  private void setUp(String what, Step step) {
    cluster.await(
        what,
        () -> {
          try {
            step.run();
            return true;
          } catch (MqttException | BlipException.Disconnected e) {
            System.out.println("cluster: setting up " + what + " again: " + e);
            return false;
          }
        });
  }

  /** Kills the leader during a compaction. Now and then it returns empty, and has to lead again. */
  private void killCompacting(Faults faults, int round, boolean last)
      throws IOException, InterruptedException {
    if (round % DRAIN_ROUNDS == 0 || last) {
      compaction.checkBackup(String.join(",", cluster.addresses()));
    }
    Machine leader = cluster.leader();
    compaction.kill(leader.broker(), random);
    faults.expectService();
    boolean wiped = round % WIPE_ROUNDS == 0 || last;
    if (wiped) {
      KillLoop.delete(leader.broker().journalFolder());
    }
    leader.broker().start();
    if (wiped) {
      cluster.await("a snapshot", () -> leader.broker().output().contains("cluster_copy_begins"));
      faults.letLead(leader);
      snapshots++;
    }
  }

  private void run(List<Fault> faults, int rounds, boolean compacts)
      throws IOException, InterruptedException, MqttException {
    final long begun = System.nanoTime();
    if (compacts) {
      cluster.nodes().forEach(node -> node.broker().with("BLIPMQ_WAL_MAX_BYTES", "64MiB"));
    }
    cluster.start();
    cluster.awaitHealthy();
    setUp("the MQTT session", () -> others.subscribe(cluster.addresses()));
    setUp("topics and groups", load::begin);
    if (compacts) {
      setUp("the sparse jobs", compaction::begin);
    }
    others.publish(cluster.addresses());
    workers.begin(cluster.addresses());
    var _ = load.start(() -> probe.run(cluster.client(Duration.ofMinutes(5))));
    for (int round = 1; round <= rounds; round++) {
      Fault fault = faults.get((round - 1) % faults.size());
      load.rejoin();
      load.pause(50 + random.nextInt(1_500));
      var next = new Faults(cluster, load, probe);
      probe.takeOutageMillis();
      if (compacts) {
        killCompacting(next, round, round == rounds);
      } else {
        next.inflict(fault);
      }
      cluster.awaitHealthy();
      next.expectService();
      outagesMillis.add(probe.takeOutageMillis());
      for (String node : cluster.addresses()) {
        cluster.await(
            node + " to serve Redis clients",
            () -> OtherProtocols.servesRedis(node, cluster.leader().address()));
      }
      System.out.printf(
          "cluster: round %d of %d, %d s: %s, outage %d ms, term %d%n",
          round,
          rounds,
          (System.nanoTime() - begun) / 1_000_000_000,
          fault,
          outagesMillis.getLast(),
          cluster.figure(cluster.leader(), "term"));
      load.check();
      if (round % DRAIN_ROUNDS == 0 || fault != Fault.LEADER_KILLED || round == rounds) {
        drain();
      }
    }
    compaction.checkCoverage(compacts ? rounds : 0);
  }

  private void drain() {
    load.drain();
    load.withoutPublishers(compaction::drain);
    load.withoutPublishers(workers::drain);
    cluster.await("the MQTT session to get what was confirmed", others.hasArrived());
    load.check();
  }
}
