package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Durability;
import io.blipmq.api.Job;
import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A job that is done in a full journal has its result, also after a clean stop. */
@Tag("slow")
@Timeout(300)
final class FullJournalSystemTest {
  private static final Path CLIENTS = Path.of("..", "..", "clients").toAbsolutePath().normalize();
  private static final Duration LONG = Duration.ofSeconds(60);

  /** Too large for the journal's margin, so that only the stop writes it. */
  private static final int RESULT_BYTES = 1_500_000;

  @TempDir private Path folder;

  private static Daemon small(Daemon daemon) {
    return daemon
        .with("BLIPMQ_WAL_MAX_BYTES", "8M")
        .with("BLIPMQ_WAL_SEGMENT_SIZE_BYTES", "1M")
        .with("BLIPMQ_SERVER_MAX_MESSAGE_SIZE_BYTES", "2M");
  }

  private static Job enqueueAndFill(BlipMQ blip) throws InterruptedException {
    blip.topic("exports").subscribe("workers").close();
    blip.topic("backlog").subscribe("workers").close();
    Job job = blip.enqueue("exports", Message.builder("1").keepResult().build());
    assertThatThrownBy(
            () -> {
              while (true) {
                blip.topic("backlog").publish(Message.of(new byte[100_000]));
              }
            })
        .isInstanceOf(BlipException.StorageFull.class);
    return job;
  }

  private static void assertHasResult(Job job) throws InterruptedException {
    assertThat(job.await(LONG).result().map(result -> result.text().length()).orElse(0))
        .isGreaterThanOrEqualTo(RESULT_BYTES);
  }

  @Test
  void python() throws Exception {
    assumeTrue(Programs.runs("python3", "-c", "import sys; assert sys.version_info >= (3, 10)"));
    work(
        "python3",
        "-Bc",
        """
        import sys
        from blipmq import Client, Queue
        with Queue("exports", Client(timeout=1)).work(lambda job: "x" * %d):
            sys.stdin.read()
        """
            .formatted(RESULT_BYTES));
  }

  @Test
  void node() throws Exception {
    Path tsc = CLIENTS.resolve("node/node_modules/.bin/tsc");
    assumeTrue(Files.exists(tsc), "run npm ci in clients/node");
    String project = CLIENTS.resolve("node").toString();
    assertThat(start(0, tsc.toString(), "--noCheck", "-p", project, "--outDir", "dist").waitFor())
        .isZero();
    Files.writeString(folder.resolve("package.json"), "{\"type\": \"module\"}");
    Files.writeString(
        folder.resolve("worker.js"),
        """
        import { Queue } from './dist/index.js';
        new Queue('exports', { timeout: 1000 }).work(() => 'x'.repeat(%d));
        """
            .formatted(RESULT_BYTES));
    work("node", "worker.js");
  }

  private void work(String... command) throws IOException, InterruptedException {
    String id;
    try (Daemon daemon = small(Daemon.in(folder)).start();
        BlipMQ blip = daemon.client()) {
      Job job = enqueueAndFill(blip);
      id = job.id();
      Process worker = start(daemon.port(), command);
      try {
        assertHasResult(job);
      } finally {
        worker.descendants().forEach(ProcessHandle::destroyForcibly);
        worker.destroyForcibly();
      }
      assertThat(daemon.stop()).isZero();
    }
    try (Daemon daemon = small(Daemon.in(folder)).start();
        BlipMQ blip = daemon.client()) {
      assertHasResult(blip.job("exports", id));
    }
  }

  private Process start(int port, String... command) throws IOException {
    var builder =
        new ProcessBuilder(command)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("worker.log").toFile());
    builder.environment().keySet().removeIf(name -> name.startsWith("BLIPMQ_"));
    builder.environment().put("BLIPMQ_ADDR", "127.0.0.1:" + port);
    builder.environment().put("PYTHONPATH", CLIENTS.resolve("python/src").toString());
    return builder.start();
  }

  @Test
  void javaInACluster() throws Exception {
    try (var cluster = new RunningCluster(folder, 3)) {
      cluster.names().forEach(name -> small(cluster.node(name)));
      String id;
      try (BlipMQ blip = cluster.start().client()) {
        id = enqueueAndFill(blip).id();
        try (Consumer worker = blip.topic("exports").subscribe("workers")) {
          Delivery job = worker.receive(LONG).orElseThrow();
          assertThat(blip.reply(job, Message.of("x".repeat(RESULT_BYTES))).join().durability())
              .isEqualTo(Durability.MEMORY);
          worker.ack(job);
        }
      }
      assertThat(cluster.node(cluster.leader()).stop()).isZero();
      try (BlipMQ blip = cluster.client()) {
        assertHasResult(blip.job("exports", id));
      }
    }
  }
}
