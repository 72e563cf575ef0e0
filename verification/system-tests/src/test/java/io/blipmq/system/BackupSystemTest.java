package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code blipmq backup} of a broker under load, and {@code blipmq restore}. */
@Timeout(180)
@Tag("slow")
final class BackupSystemTest {
  private static final String TEXT = "x".repeat(2_000);
  private static final int SETTLED = 500;

  @TempDir Path folder;

  private Daemon broker(String wal) throws IOException {
    Path place = Files.createDirectories(folder.resolve("broker-" + wal));
    return Daemon.in(place)
        .with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", "1048576")
        .with("BLIPMQ_WAL_DIRECTORY", folder.resolve(wal).toString());
  }

  /** A command for a broker; what it says on standard error is for a person. */
  private Daemon command(int port, String... command) throws IOException {
    Path place = Files.createTempDirectory(folder, "command");
    return Daemon.in(place).with("BLIPMQ_ADDR", "127.0.0.1:" + port).running(command).launch();
  }

  private void succeeds(Daemon broker, String... command) throws Exception {
    try (Daemon running = command(broker.port(), command)) {
      assertThat(running.exitCode()).as(running.errors()).isZero();
    }
  }

  private String fails(int exitCode, Daemon broker, String... command) throws Exception {
    try (Daemon running = command(broker.port(), command)) {
      assertThat(running.exitCode()).as(running.errors()).isEqualTo(exitCode);
      return running.errors();
    }
  }

  /** Publishes at full speed while a backup copies, and slowly while the command's JVM starts. */
  private void publish(BlipMQ client, AtomicInteger confirmed, AtomicBoolean over) {
    Topic topic = client.topic("t");
    Path copying = folder.resolve("backup/incoming");
    while (!over.get()) {
      topic.publishAsync(Message.of(confirmed.get() + TEXT)).join();
      confirmed.incrementAndGet();
      if (!Files.exists(copying)) {
        LockSupport.parkNanos(Duration.ofMillis(1).toNanos());
      }
    }
  }

  private static int number(Delivery delivery) {
    return Integer.parseInt(delivery.text().replace("x", ""));
  }

  /** What a group still gets, in order, up to a message. */
  private static List<Integer> read(Daemon broker, int last) throws InterruptedException {
    List<Integer> read = new ArrayList<>();
    try (BlipMQ client = broker.client();
        Consumer group = client.topic("t").subscribe("g")) {
      while (read.isEmpty() || read.getLast() < last) {
        Delivery next = group.receive(Duration.ofSeconds(30)).orElseThrow();
        read.add(number(next));
        group.ack(next);
      }
    }
    return read;
  }

  @Test
  void aRestoredBrokerHasWhatWasConfirmedAndWhereGroupsWere() throws Exception {
    String backup = folder.resolve("backup").toString();
    String restored = folder.resolve("restored").toString();
    var confirmed = new AtomicInteger();
    var over = new AtomicBoolean();
    int before;
    try (Daemon broker = broker("wal").start();
        BlipMQ client = broker.client();
        Consumer group = client.topic("t").subscribe("g")) {
      Thread load = Thread.startVirtualThread(() -> publish(client, confirmed, over));
      for (int i = 0; i < SETTLED; i++) {
        Delivery next = group.receive(Duration.ofSeconds(30)).orElseThrow();
        assertThat(number(next)).isEqualTo(i);
        group.settle(new Settlement.Accept(List.of(next))).join();
      }
      succeeds(broker, "backup", backup);
      before = confirmed.get();
      // The second one has the first to begin with.
      succeeds(broker, "backup", backup);
      over.set(true);
      load.join();
      succeeds(broker, "wal", "verify", backup);
      succeeds(broker, "restore", backup, "--wal", restored);
      assertThat(fails(1, broker, "restore", backup, "--wal", restored)).contains("--replace");
      succeeds(broker, "restore", backup, "--wal", restored, "--replace");
      assertThat(fails(1, broker, "backup", restored)).contains("not a backup");
      assertThat(fails(1, broker, "backup", folder + "/wal")).contains("in use by process");
    }
    for (String journal : List.of("restored", "backup")) {
      try (Daemon broker = broker(journal).start()) {
        List<Integer> read = read(broker, before - 1);
        assertThat(read.getFirst()).isEqualTo(SETTLED);
        assertThat(read).isSorted().doesNotHaveDuplicates().hasSize(before - SETTLED);
        assertThat(broker.output()).doesNotContain("journal_damaged", "torn_tail");
      }
    }
  }

  @Test
  void aBackupThatWasKilledGoesOn() throws Exception {
    Path backup = folder.resolve("backup");
    try (Daemon broker = broker("wal").start()) {
      try (BlipMQ client = broker.client()) {
        for (int i = 0; i < 10; i++) {
          client.topic("t").publish("x".repeat(900_000));
        }
      }
      try (StallingProxy proxy = StallingProxy.open(broker.port(), 4_000_000);
          Daemon killed = command(proxy.port(), "backup", backup.toString())) {
        Awaitility.await().atMost(Duration.ofMinutes(1)).until(proxy::hasStalled);
        killed.kill();
      }
      assertThat(backup.resolve("incomplete")).exists();
      try (Daemon early = broker("backup").launch()) {
        assertThat(early.exitCode()).isEqualTo(1);
        assertThat(early.errors()).contains("incomplete");
      }
      succeeds(broker, "backup", backup.toString());
      succeeds(broker, "wal", "verify", backup.toString());
    }
  }

  @Test
  void aFullDiskLosesNothing() throws Exception {
    Path full = Path.of("/dev/full");
    assumeTrue(Files.exists(full), "no /dev/full");
    Path backup = folder.resolve("backup");
    Path first = backup.resolve("incoming/00000000000000000001.wal");
    Files.createDirectories(first.getParent());
    Files.createSymbolicLink(first, full);
    try (Daemon broker = broker("wal").start()) {
      try (BlipMQ client = broker.client()) {
        client.topic("t").publish("a");
      }
      assertThat(fails(1, broker, "backup", backup.toString()))
          .contains("No space left on device", "run the same command again");
      Files.delete(first);
      succeeds(broker, "backup", backup.toString());
      succeeds(broker, "wal", "verify", backup.toString());
    }
  }

  @Test
  void aKeyThatMayNotReadEverythingGetsNothing() throws Exception {
    Path config =
        Files.writeString(
            folder.resolve("blipmq.toml"),
            """
            [server]
            port = 0
            [metrics]
            port = 0
            [[auth.key]]
            name = "monitor"
            key = "monitors-key"
            manage = true
            """);
    Path backup = folder.resolve("backup");
    try (Daemon broker = Daemon.in(folder).withConfig(config).start()) {
      assertThat(fails(4, broker, "backup", backup.toString(), "--api-key", "monitors-key"))
          .contains("monitor may not read every topic that # matches");
      assertThat(backup).doesNotExist();
    }
  }
}
