package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.connectors.bridge.Bridge;
import io.blipmq.connectors.bridge.BridgeOptions;
import io.blipmq.connectors.bridge.Remote;
import io.blipmq.testkit.daemon.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A bridge in a program, under load, whose two brokers are killed in turn: nothing confirmed is
 * lost, the messages of each key arrive in order, and nothing goes round in a circle. {@code
 * bridge-kill-loop.sh} kills the bridge itself, and mosquitto.
 */
@Timeout(900)
@Tag("slow")
final class BridgeKillSystemTest {
  private static final int KILLS = Boolean.getBoolean("blipmq.campaign") ? 50 : 2;

  /** What gets through between one kill and the next. */
  private static final int MESSAGES = 500;

  /** A writer goes on for this many messages after a wait, so that a kill falls into traffic. */
  private static final int OVERRUN = 5_000;

  private static final int KEYS = 3;
  private static final Duration LONG = Duration.ofSeconds(100);

  @TempDir Path nearFolder;
  @TempDir Path farFolder;

  /** Publishes the allowed numbers as fast as they are confirmed, each with one of a few keys. */
  private static final class Writer implements AutoCloseable {
    private final BlipMQ broker;
    private final Queue<Integer> confirmed = new ConcurrentLinkedQueue<>();
    private final AtomicInteger allowed = new AtomicInteger();
    private final Thread thread;
    private volatile boolean open = true;

    Writer(BlipMQ broker, String topic) {
      this.broker = broker;
      this.thread = Thread.startVirtualThread(() -> publish(topic));
    }

    private void publish(String topic) {
      Semaphore window = new Semaphore(100);
      for (int i = 0; awaitAllowance(); i++) {
        int number = i;
        window.acquireUninterruptibly();
        var _ =
            broker
                .topic(topic)
                .publishAsync(Message.builder("" + i).key("k" + i % KEYS).build())
                .whenComplete((done, thrown) -> {
                  window.release();
                  if (thrown == null) {
                    confirmed.add(number);
                  }
                });
      }
      window.acquireUninterruptibly(100);
    }

    /** Returns false once the writer has been stopped. */
    private boolean awaitAllowance() {
      while (open && allowed.get() == 0) {
        LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
      }
      allowed.decrementAndGet();
      return open;
    }

    Set<Integer> stop() throws InterruptedException {
      open = false;
      thread.join();
      return new TreeSet<>(confirmed);
    }

    @Override
    public void close() {
      open = false;
      broker.close();
    }
  }

  /** Lets the writers publish, and waits until each has had more messages confirmed. */
  private static void awaitMore(Writer... writers) {
    Map<Writer, Integer> goals = new HashMap<>();
    for (Writer writer : writers) {
      goals.put(writer, writer.confirmed.size() + MESSAGES);
      writer.allowed.set(MESSAGES + OVERRUN);
    }
    goals.forEach((writer, goal) ->
        Awaitility.await()
            .atMost(LONG)
            .pollInterval(Duration.ofMillis(2))
            .until(() -> writer.confirmed.size() >= goal));
  }

  private static Daemon daemon(Path folder) {
    return Daemon.in(folder).with("PORT", Integer.toString(Ports.reserve())).start();
  }

  @Test
  void betweenTwoDaemons() throws Exception {
    try (Daemon near = daemon(nearFolder);
        Daemon far = daemon(farFolder);
        BlipMQ own = near.client();
        Bridge bridge =
            Bridge.start(
                own,
                new BridgeOptions(
                    "edge",
                    new Remote.Blip(ConnectOptions.to("127.0.0.1:" + far.port())),
                    List.of("up/#", "both"),
                    List.of("down/#", "both")))) {
      Awaitility.await().atMost(LONG).until(() -> bridge.stats().connected());
      try (Writer up = new Writer(near.client(), "up/t");
          Writer down = new Writer(far.client(), "down/t");
          Writer both = new Writer(near.client(), "both")) {
        for (int kill = 1; kill <= KILLS; kill++) {
          awaitMore(up, down, both);
          Daemon victim = kill % 2 == 0 ? near : far;
          victim.kill();
          victim.start();
        }
        awaitMore(up, down, both);
        checkArrived(far, "up/t", up.stop());
        checkArrived(near, "down/t", down.stop());
        checkArrived(far, "both", both.stop());
      }
    }
  }

  /** Reads a topic from its beginning, until everything is there. */
  private static void checkArrived(Daemon broker, String topic, Set<Integer> confirmed)
      throws InterruptedException {
    Map<Integer, List<Integer>> got = new HashMap<>();
    Set<Integer> missing = new TreeSet<>(confirmed);
    try (BlipMQ client = broker.client();
        Consumer reader = client.topic(topic).subscribe(SubscribeOptions.group("check"))) {
      while (!missing.isEmpty()) {
        List<Delivery> some = reader.receiveBatch(1_000, LONG);
        assertThat(some).as("%s of %s are missing", missing.size(), topic).isNotEmpty();
        for (Delivery delivery : some) {
          int number = Integer.parseInt(delivery.text());
          missing.remove(number);
          got.computeIfAbsent(number % KEYS, key -> new ArrayList<>()).add(number);
        }
        reader.ack(some);
      }
    }
    checkOrder(got);
    int all = got.values().stream().mapToInt(List::size).sum();
    assertThat(all).as("what goes round comes again and again").isLessThan(3 * confirmed.size());
  }

  /** Leaves out what came again. */
  private static void checkOrder(Map<Integer, List<Integer>> got) {
    assertThat(got.values())
        .allSatisfy(numbers -> assertThat(numbers.stream().distinct().toList()).isSorted());
  }
}
