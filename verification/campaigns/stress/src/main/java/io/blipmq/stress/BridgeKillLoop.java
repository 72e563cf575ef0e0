package io.blipmq.stress;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Kills both ends of a bridge again and again while {@link BridgeTraffic} crosses it in both
 * directions. The bridge runs in the near daemon. Arguments: the broker's jar, the far end ({@code
 * daemon} or {@code mosquitto}), how often each end is killed, and the seed for the order and the
 * moments of the kills. Exits with 0 if every rule was kept.
 */
final class BridgeKillLoop {
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final long PAUSE_NANOS = 10_000_000;
  private static final int BURST = 12;

  /** Publishers wait at this backlog, so that a slow machine catches up too. */
  private static final int MOST_OWED = 1_500;

  private final BridgeTraffic out = new BridgeTraffic("out");
  private final BridgeTraffic in = new BridgeTraffic("in");
  private final List<BridgeTraffic> both = List.of(out, in);
  private final Path folder;
  private final Path jar;
  private final Random random;
  private volatile boolean publishing = true;

  private BridgeKillLoop(Path folder, Path jar, long seed) {
    this.folder = folder;
    this.jar = jar;
    this.random = new Random(seed);
  }

  /** Runs the test. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    Path jar = Path.of(arguments[0]).toAbsolutePath();
    String far = arguments[1];
    int kills = Integer.parseInt(arguments[2]);
    long seed = arguments.length > 3 ? Long.parseLong(arguments[3]) : System.nanoTime();
    Path folder = Files.createTempDirectory("bridge-kill-loop");
    say("daemon and %s, %d kills each, seed %d, in %s".formatted(far, kills, seed, folder));
    // Stop the brokers even if this program is interrupted.
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly)));
    var loop = new BridgeKillLoop(folder, jar, seed);
    try {
      loop.run(far, kills);
    } catch (AssertionError | RuntimeException e) {
      say("FAILED: " + e.getMessage() + "; journals and output are in " + folder);
      e.printStackTrace();
      System.exit(1);
    }
    say("passed: " + loop);
    KillLoop.delete(folder);
    System.exit(0);
  }

  private void run(String far, int kills) throws IOException, InterruptedException {
    Path home = Files.createDirectory(folder.resolve("far"));
    if (far.equals("mosquitto")) {
      try (CommitProxy proxy = CommitProxy.open()) {
        run(new MosquittoEnd(home, proxy, out), kills);
      }
    } else {
      run(new DaemonEnd(daemon(home), out), kills);
    }
  }

  private void run(BridgeEnd far, int kills) throws IOException, InterruptedException {
    far.start();
    String bridge = "name=edge;url=%s;out=%2$s;in=%2$s".formatted(far.url(), BridgeEnd.TOPICS);
    Path home = Files.createDirectory(folder.resolve("near"));
    try (far;
        BridgeEnd near =
            new DaemonEnd(daemon(home).with("BLIPMQ_CONNECTORS_BRIDGES", bridge), in)) {
      near.start();
      Thread outward = Thread.startVirtualThread(() -> publish(out, near));
      Thread inward = Thread.startVirtualThread(() -> publish(in, far));
      catchUp();
      both.forEach(BridgeTraffic::bridged);
      for (int round = 1; round <= kills; round++) {
        boolean nearFirst = random.nextBoolean();
        round(nearFirst ? near : far, nearFirst ? far : near);
        if (round % 10 == 0) {
          say("round " + round + ": " + this);
        }
      }
      publishing = false;
      outward.join();
      inward.join();
      both.forEach(traffic -> awaitTraffic(() -> traffic.owed().isEmpty()));
    }
  }

  private BrokerProcess daemon(Path home) {
    return new BrokerProcess(home, jar)
        .with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", Integer.toString(1 << 20))
        .withJvmFlag("-Xmx192m")
        .withJvmFlag("-XX:+UseSerialGC")
        .withJvmFlag("-XX:TieredStopAtLevel=1");
  }

  /** Kills both ends: the second while the first is down, during the catch-up, or after it. */
  private void round(BridgeEnd first, BridgeEnd second) {
    kill(first);
    switch (random.nextInt(4)) {
      case 0 -> {
        kill(second);
        first.start();
      }
      case 1 -> {
        int before = out.arrivedUpTo();
        first.start();
        awaitTraffic(() -> out.arrivedUpTo() > before);
        kill(second);
      }
      default -> {
        first.start();
        catchUp();
        kill(second);
      }
    }
    second.start();
    catchUp();
  }

  private void kill(BridgeEnd end) {
    LockSupport.parkNanos(random.nextLong(5 * PAUSE_NANOS));
    end.kill();
    both.forEach(BridgeTraffic::killed);
  }

  /** Waits until messages that are published from now on have crossed in both directions. */
  private void catchUp() {
    int outGoal = out.published() + 10 * BURST;
    int inGoal = in.published() + 10 * BURST;
    awaitTraffic(() -> out.arrivedUpTo() > outGoal && in.arrivedUpTo() > inGoal);
  }

  private void publish(BridgeTraffic traffic, BridgeEnd source) {
    while (publishing) {
      if (traffic.owed().cardinality() < MOST_OWED) {
        CompletableFuture<?>[] burst = new CompletableFuture<?>[BURST];
        Arrays.setAll(burst, _ -> traffic.publish(source::publish));
        // An unconfirmed message may or may not arrive. Paho sometimes never answers after a kill.
        CompletableFuture.allOf(burst)
            .orTimeout(1, TimeUnit.SECONDS)
            .exceptionally(_ -> null)
            .join();
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private void awaitTraffic(BooleanSupplier condition) {
    await(condition, () -> "messages do not arrive: " + this);
    both.forEach(BridgeTraffic::check);
  }

  static void await(BooleanSupplier condition, Supplier<String> otherwise) {
    long begun = System.nanoTime();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - begun > PATIENCE.toNanos()) {
        throw new AssertionError(otherwise.get());
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  private static void say(String line) {
    System.out.println("bridge-kill-loop: " + line);
  }

  @Override
  public String toString() {
    return out + "; " + in;
  }
}
