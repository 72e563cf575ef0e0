package io.blipmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.SubscriptionStats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the Java and Spring workers of docs/jobs.md as processes, side by side, each with its own
 * broker.
 */
@Tag("slow")
final class JobsPageIT {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final Path PAGE = Path.of("../../docs/jobs.md");
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  private final List<QuickRetryBroker> brokers = new ArrayList<>();
  private final List<Worker> workers = new ArrayList<>();

  @TempDir private Path folder;

  private record Worker(Path output, Process process, BlipMQ client) {
    SubscriptionStats group() {
      return client.topics().describe("exports").subscriptions().getFirst();
    }
  }

  @AfterEach
  void stop() throws InterruptedException {
    for (Worker worker : workers) {
      worker.process().destroyForcibly().waitFor();
      worker.client().close();
    }
    brokers.forEach(QuickRetryBroker::close);
  }

  @Test
  @Timeout(180)
  void eachWorkerGivesItsReasonExtendsTheDeadlineAndFinishesItsJobAtSigterm() throws Exception {
    start("java worker", "Worker");
    start("java application", "shop.WorkerApplication");
    for (Worker worker : workers) {
      try (Consumer dead = worker.client().topic("$dlq/exports/workers").subscribe("reader")) {
        Delivery letter = dead.receive(LONG).orElse(null);
        assertThat(letter).as(Files.readString(worker.output())).isNotNull();
        assertThat(letter.headers().get("blip-dead-cause")).contains("failed");
        assertThat(letter.headers().get("blip-dead-detail").orElseThrow()).contains("soon");
      }
    }
    GroupSettings hasty =
        GroupSettings.unchanged().withAckDeadline(Duration.ofMillis(1_500)).withMaxRetries(0);
    for (Worker worker : workers) {
      worker.client().topics().alterGroup("exports", "workers", hasty);
      worker.client().topic("exports").publish("2");
    }
    // The job outlasts its deadline. By then the worker has certainly begun it.
    for (Worker worker : workers) {
      await()
          .atMost(LONG)
          .until(
              () -> worker.group().lag() == 0 || worker.group().oldestUnsettled().toSeconds() > 0);
    }
    workers.forEach(worker -> worker.process().toHandle().destroy());
    for (Worker worker : workers) {
      worker.process().waitFor();
      assertThat(Files.readString(worker.output())).containsOnlyOnce("done: 2");
      assertThat(worker.group().lag()).as("%s", worker.output()).isZero();
      assertThat(worker.group().deadLettered()).as("%s", worker.output()).isEqualTo(1);
    }
  }

  /** Starts the class of that name in that kind of block, with a job that it cannot do. */
  private void start(String kind, String name) throws IOException, InterruptedException {
    QuickRetryBroker broker = new QuickRetryBroker(0);
    brokers.add(broker);
    String address = "127.0.0.1:" + broker.port();
    Matcher block =
        Pattern.compile("(?ms)^```" + kind + "\\n(.*?)^```$").matcher(Files.readString(PAGE));
    assertThat(block.find()).as(kind).isTrue();
    Path home = Files.createTempDirectory(folder, "worker");
    Path file = home.resolve(name.replace("shop.", "") + ".java");
    Files.writeString(file, block.group(1).replace("localhost:7878", address));
    Path output = folder.resolve(name + ".out");
    ProcessBuilder builder = new ProcessBuilder(command(file, name));
    builder.environment().put("BLIPMQ_URL", address);
    builder.redirectErrorStream(true).redirectOutput(output.toFile());
    BlipMQ client = broker.connect();
    client.topic("exports").subscribe("workers").close();
    client
        .topics()
        .alterGroup(
            "exports",
            "workers",
            GroupSettings.unchanged().withAckDeadline(LONG).withMaxRetries(0));
    client.topic("exports").publish("soon");
    workers.add(new Worker(output, builder.start(), client));
  }

  private static List<String> command(Path file, String name) {
    String classes = String.valueOf(file.getParent());
    String[] arguments = {"-cp", CLASS_PATH, "-d", classes, file.toString()};
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, arguments)).isZero();
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",
        "-cp",
        classes + ":" + CLASS_PATH,
        name);
  }
}
