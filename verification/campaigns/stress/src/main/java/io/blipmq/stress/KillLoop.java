package io.blipmq.stress;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.testkit.Ending;
import io.blipmq.testkit.Promises;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;

/**
 * Kills a broker at random instants, again and again, while publishers, consumers and the deletion
 * of topics keep it busy, and checks its guarantees from outside. Arguments: the broker's jar, the
 * rounds, and the seed, which decides when it is killed and what is done (but not how the processes
 * are scheduled). Exits with 0 if every guarantee held.
 */
final class KillLoop {
  private static final String[] POLICIES = {"always", "every_n:16", "interval_ms:20", "none"};
  private static final int DRAIN_ROUNDS = 25;
  private static final int BACKUP_ROUNDS = 20;

  private final int rounds;
  private final Random random;
  private final Promises promises = new Promises(Durability.LOG, false);
  private final BrokerProcess broker;
  private final KillLoopLoad load;
  private final KillLoopList list;
  private final KillLoopWorkers workers;
  private final KillLoopCompaction compaction;

  private KillLoop(Path folder, Path jar, int rounds, long seed) {
    this.rounds = rounds;
    random = new Random(seed);
    broker = new BrokerProcess(folder, jar);
    broker
        .with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", Integer.toString(1 << 20))
        // The Redis workers follow the recipe in which the broker retries their jobs.
        .with("BLIPMQ_REDIS_EXACT", "false")
        .with("BLIPMQ_WAL_MAX_BYTES", Integer.toString(64 << 20))
        .withJvmFlag("-Xmx192m")
        .withJvmFlag("-XX:+UseSerialGC")
        .withJvmFlag("-XX:TieredStopAtLevel=1");
    if (rounds > DRAIN_ROUNDS) {
      // The clean stop of the first drain writes this start-up cache.
      broker
          .withJvmFlag("-XX:+AutoCreateSharedArchive")
          .withJvmFlag("-XX:SharedArchiveFile=" + folder.resolve("broker.jsa"));
    }
    load = new KillLoopLoad(broker::client, promises, seed, false);
    list = new KillLoopList(broker::port);
    workers = new KillLoopWorkers(load, seed);
    compaction = new KillLoopCompaction(load, broker::client, folder, jar);
  }

  /** Runs the test. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path jar = Path.of(arguments[0]).toAbsolutePath();
    int rounds = Integer.parseInt(arguments[1]);
    long seed = arguments.length > 2 ? Long.parseLong(arguments[2]) : System.nanoTime();
    Path folder = Files.createTempDirectory("kill-loop");
    System.out.printf("kill-loop: %d rounds, seed %d, in %s%n", rounds, seed, folder);
    var loop = new KillLoop(folder, jar, rounds, seed);
    // Stop the broker even if this program is interrupted.
    Runtime.getRuntime().addShutdownHook(new Thread(loop.broker::close));
    try {
      loop.run();
      System.out.println(
          "kill-loop: passed: "
              + String.join(
                  ", ",
                  loop.load.summary(),
                  loop.list.summary(),
                  loop.workers.summary(),
                  loop.compaction.summary()));
      delete(folder);
    } catch (AssertionError | RuntimeException e) {
      System.out.println("kill-loop: " + loop.load.summary());
      System.out.println("kill-loop: FAILED: " + e.getMessage());
      System.out.printf("kill-loop: seed %d, journal and output in %s%n", seed, folder);
      e.printStackTrace();
      System.exit(1);
    }
    System.exit(0);
  }

  private void run() throws IOException, InterruptedException {
    long begun = System.nanoTime();
    for (int round = 1; round <= rounds; round++) {
      String policy = POLICIES[random.nextInt(POLICIES.length)];
      broker.with("FSYNC_POLICY", policy);
      Duration start = broker.start();
      if (round == 1) {
        load.begin();
        compaction.begin();
        workers.begin(List.of("127.0.0.1:" + broker.port()));
      }
      load.join();
      list.join();
      LockSupport.parkNanos(Duration.ofMillis(50 + random.nextInt(1_200)).toNanos());
      if (round % BACKUP_ROUNDS == 0 || round == rounds) {
        compaction.checkBackup("127.0.0.1:" + broker.port());
      }
      // Some kills come before the broker's first maintenance, and so before any compaction.
      if (random.nextInt(5) == 0) {
        broker.kill();
      } else {
        compaction.kill(broker, random);
      }
      load.brokerDied();
      list.brokerDied();
      load.check();
      if (round % 10 == 0 || rounds < 20) {
        System.out.printf(
            "kill-loop: round %d of %d, %d s: %s, last start %d ms (%s), %d MiB of journal%n",
            round,
            rounds,
            (System.nanoTime() - begun) / 1_000_000_000,
            load.summary(),
            start.toMillis(),
            policy,
            broker.walBytes() >> 20);
      }
      if (round % DRAIN_ROUNDS == 0 && round < rounds) {
        drain();
      }
    }
    drain();
    compaction.checkCoverage(rounds);
  }

  /** Waits until every expected message has arrived, and a full journal has space again. */
  private void drain() throws InterruptedException {
    broker.start();
    list.drain();
    load.drain();
    load.withoutPublishers(workers::drain);
    load.withoutPublishers(compaction::drain);
    load.withoutPublishers(this::awaitSpace);
    if (broker.stop() != 0) {
      throw new AssertionError("the broker ended with an error: " + broker.errors());
    }
    promises.ended(Ending.CLOSED);
  }

  private void awaitSpace() {
    long deadline = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    Message large = Message.of(new byte[512 << 10]);
    try (BlipMQ client = broker.client(Duration.ZERO)) {
      while (!load.unlessFull(() -> client.topic("space").publishAsync(large).join())) {
        if (deadline - System.nanoTime() < 0) {
          throw new AssertionError("everything was consumed, and the journal is still full");
        }
      }
    }
  }

  static void delete(Path folder) throws IOException {
    try (var files = Files.walk(folder)) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
  }
}
