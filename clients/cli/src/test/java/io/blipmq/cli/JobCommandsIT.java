package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.SubscriptionStats;
import io.blipmq.cli.shell.Interruption;
import io.blipmq.cli.shell.Pipe;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The command as a worker, and as the tool of somebody who looks after a job queue. */
final class JobCommandsIT {
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final SubscribeOptions WORKERS = SubscribeOptions.group("workers");

  @AutoClose private final ServedBroker served = new ServedBroker();
  @AutoClose private final BlipMQ broker = served.connect();

  private String run(String line) {
    Run run = served.run();
    assertThat(run.exit(line.split(" "))).as(run.errText()).isZero();
    return run.outText();
  }

  private void publish(String... jobs) throws InterruptedException {
    broker.subscribe("jobs", WORKERS.withPrefetch(0)).close();
    for (String job : jobs) {
      broker.topic("jobs").publish(job);
    }
  }

  private SubscriptionStats workers() {
    return broker.topics().describe("jobs").subscriptions().getFirst();
  }

  @Test
  void jobsAreListedWithTheirErrorsAsText() throws InterruptedException {
    publish("a", "b");
    try (Consumer worker =
        broker.subscribe("jobs", WORKERS.forJobs().withRetryBackoff(Duration.ofHours(1)))) {
      for (int i = 0; i < 2; i++) {
        worker.nack(worker.receive(SOON).orElseThrow(), "down\033[2J");
      }
      Awaitility.await().until(() -> workers().inFlight() == 0);

      assertThat(run("jobs jobs --limit 1"))
          .containsOnlyOnce("retrying")
          .contains("add --after")
          .containsPattern("\n2 +down")
          .doesNotContain("\033");
      assertThat(run("jobs jobs --status running --json"))
          .startsWith("{\"jobs\":[],\"errors\":[{\"error\":\"down");
    }
  }

  @Test
  void settingsAreShownChangedAndReset() throws InterruptedException {
    publish();
    String settings = "groups settings jobs --group workers";
    String defaults = run(settings + " --json");

    run(settings + " --ack-deadline 5min --max-lost-workers 0");
    assertThat(run(settings + " --max-retries 10 --retry-backoff 2s"))
        .isEqualTo(
            """
            ack deadline                      5m
            max retries                       10
            retry backoff                     2s
            max lost workers                   0
            """);
    assertThat(run("stats jobs")).containsPattern("  ack deadline +5m\n  max retries +10\n");
    assertThat(run("stats jobs --json")).contains("\"ack_deadline_ms\":300000,");
    assertThat(run("groups")).containsPattern("deadline +retries +backoff.*\njobs .* 5m +10 +2s");

    assertThat(run(settings + " --reset --json"))
        .isEqualTo(defaults)
        .contains("\"ack_deadline_ms\":30000,");
  }

  @Test
  void thePresetForJobsCreatesAGroupAndOtherFlagsOverrideIt() {
    assertThat(run("groups settings exports --group new --preset jobs --retry-backoff-max 10m"))
        .isEqualTo(
            """
            ack deadline                     30s
            max retries                       32
            retry backoff                     1s
            retry backoff max                10m
            max lost workers                   3
            keep leases                     true
            """);
    assertThat(run("groups settings exports --group new --keep-leases false --json"))
        .contains("\"keep_leases\":false");
    assertThat(run("groups settings exports --group plain --create --max-retries 1 --json"))
        .contains("\"max_retries\":1");
  }

  @Test
  void deadLettersShowWhyTheyFailed() throws InterruptedException {
    publish("a", "b", "c");
    try (Consumer worker = broker.subscribe("jobs", WORKERS.withMaxRetries(0))) {
      worker.settle(new Settlement.Reject(next(worker))).join();
      worker.settle(Settlement.Retry.withBackoff(next(worker)), "no disk\n\u001b[2J").join();
      worker.settle(new Settlement.Reject(next(worker))).join();
    }
    run("dead-letters discard jobs --group workers --letter 0:0");

    assertThat(run("dead-letters show jobs --group workers").lines())
        .satisfiesExactly(
            head ->
                assertThat(head).matches("letter +offset +died +payload +attempts +cause  detail"),
            row -> assertThat(row).startsWith("0:1 ").endsWith("1    failed  no disk\\n\\u001b[2J"),
            row -> assertThat(row).startsWith("0:2 ").endsWith("1  rejected"));
  }

  @Test
  void deadLettersOfAPatternShowTheirTopicsOffsetsAndPayloads() throws InterruptedException {
    try (Consumer worker = broker.subscribe("mail/+", WORKERS)) {
      broker.topic("mail/normal").publish(Message.of("fine"));
      worker.settle(new Settlement.Accept(next(worker))).join();
      broker.topic("mail/normal").publish(Message.of("x".repeat(40)));
      worker.settle(new Settlement.Reject(next(worker))).join();
      broker.topic("mail/urgent").publish(Message.of(new byte[] {-1}));
      worker.settle(new Settlement.Reject(next(worker))).join();
    }

    String time = " +[-0-9]{10}T[:0-9]{8}Z +";
    assertThat(run("dead-letters show mail/+ --group workers").lines())
        .satisfiesExactly(
            head -> assertThat(head).matches("topic +letter +offset +died +payload .*"),
            row ->
                assertThat(row).matches("mail/normal +0:0 +1" + time + "x{29}[.]{3} +1 +rejected"),
            row ->
                assertThat(row)
                    .matches("mail/urgent +0:0 +0" + time + "[(]binary[)] +1 +rejected"));
    assertThat(run("explain mail/urgent workers --offset 0"))
        .contains("$ blipmq dead-letters resend mail/urgent --group workers --letter 0:0");
  }

  @Test
  void aJobsIdLeadsToItsStatusAndResult() throws InterruptedException {
    publish();
    String job = "job jobs " + run("pub jobs --keep-result 6x7").strip();
    assertThat(run(job)).isEqualTo("status    waiting\n");
    Run early = served.run();
    assertThat(early.exit((job + " --wait 20ms").split(" "))).isOne();
    assertThat(early.errText()).contains("still waiting after 20ms");

    try (Consumer worker = broker.subscribe("jobs", WORKERS)) {
      List<Delivery> got = next(worker);
      broker.reply(got.getFirst(), Message.of("42\n")).join();
      worker.settle(new Settlement.Accept(got)).join();
    }
    assertThat(run(job + " --wait 30s")).isEqualTo("status    done\nresult    42\\n\n");
    assertThat(run(job + " --json")).contains("\"status\":\"done\"", "\"payload\":\"42\\n\"");
  }

  @Test
  void waitingForADeadJobFailsWithItsError() throws InterruptedException {
    publish();
    String id = run("pub jobs a --json").replaceAll("(?s).*\"id\":\"([^\"]+)\".*", "$1");
    try (Consumer worker = broker.subscribe("jobs", WORKERS)) {
      worker.settle(new Settlement.Reject(next(worker)), "no disk").join();
    }
    Run run = served.run();
    assertThat(run.exit("job", "jobs", id, "--group", "workers", "--wait", "30s")).isOne();
    assertThat(run.outText()).isEqualTo("status    dead\nattempts  1\ndetail    no disk\n");
    assertThat(served.run().exit("job", "jobs", "nonsense")).isEqualTo(2);
    assertThat(served.run().exit("pub", "jobs", "--lines", "-", "--keep-result")).isEqualTo(2);
  }

  private static List<Delivery> next(Consumer consumer) throws InterruptedException {
    return List.of(consumer.receive(SOON).orElseThrow());
  }

  @Test
  void aWriteThatOutlastsTheDeadlineIsNoFailedAttempt() throws InterruptedException {
    publish("a");
    run("groups settings jobs --group workers --ack-deadline 50ms --max-retries 0");
    Run run = served.run();
    run.stdout =
        new ByteArrayOutputStream() {
          @Override
          public void flush() throws IOException {
            if (size() > 0) {
              reset();
              awaitADeadlineOf(Duration.ofMillis(300));
            }
          }
        };

    assertThat(run.exit("sub", "jobs", "--group", "workers", "--count", "1")).isZero();

    assertThat(workers().deadLettered()).isZero();
    assertThat(workers().acknowledged()).isEqualTo(1);
  }

  /** Returns when the broker has buried a message of another topic for that deadline. */
  private void awaitADeadlineOf(Duration deadline) throws IOException {
    SubscribeOptions silent = WORKERS.withAckDeadline(deadline).withMaxRetries(0);
    try (Consumer letters = broker.subscribe("$dlq/clock/+", SubscribeOptions.group("g"));
        Consumer worker = broker.subscribe("clock", silent)) {
      broker.topic("clock").publish("tick");
      next(worker);
      next(letters);
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  @Test
  void aSlowReaderLeavesTheOtherJobsToOtherWorkers() throws InterruptedException {
    publish("1", "2", "3", "4", "5", "6", "7", "8");
    Run run = served.run();
    List<String> others = new ArrayList<>();
    // It reads its first job at once, and works on it until another worker has done the rest.
    final class SlowReader extends ByteArrayOutputStream implements Pipe {
      @Override
      public int unread() throws IOException {
        if (size() == 2) {
          return 0;
        }
        try (Consumer other = broker.subscribe("jobs", WORKERS)) {
          while (others.size() < 6) {
            Delivery job = next(other).getFirst();
            others.add(job.text() + "/" + job.attempt());
            other.settle(new Settlement.Accept(List.of(job))).join();
          }
        } catch (InterruptedException e) {
          throw new IOException(e);
        }
        // Ctrl+C reaches both ends of a pipe.
        run.interruption.raise(Interruption.SIGPIPE);
        run.interruption.raise(2);
        return 2;
      }
    }
    run.stdout = new SlowReader();

    assertThat(run.exit("sub", "jobs", "--group", "workers")).as(run.errText()).isZero();

    assertThat(run.stdout).hasToString("1\n2\n");
    assertThat(others).containsExactlyInAnyOrder("3/1", "4/1", "5/1", "6/1", "7/1", "8/1");
    assertThat(workers().lag()).isZero();
  }

  @Test
  void aKeyNamesTheNewestJobToChange() throws InterruptedException {
    run("groups settings jobs --group workers --preset jobs");
    for (String key : List.of("task", "task", "task-2", "it's")) {
      broker.topic("jobs").publish(Message.builder("task").key(key).build());
    }
    broker.topic("jobs").publish(Message.builder("").key("later").delayMillis(3_600_000).build());

    assertThat(run("job jobs task --cancel")).isEqualTo("canceled: the job had not started\n");
    assertThat(run("job jobs it's --cancel")).startsWith("canceled");
    assertThat(Stream.of(0, 1, 2, 3).map(n -> run("job jobs 0:" + n).contains("canceled")))
        .containsExactly(false, true, false, true);
    assertThat(run("job jobs later --retry-now")).isEqualTo("the job is due now\n");
    Run named = served.run();
    assertThat(named.exit("job", "jobs", "task-2", "--cancel")).isZero();
    assertThat(named.errText()).contains("the newest job with this key is 0-2-");
    Run unknown = served.run();
    assertThat(unknown.exit("job", "jobs", "tas", "--cancel")).isEqualTo(2);
    assertThat(unknown.errText()).contains("no job in jobs has the id or key \"tas\"");
  }

  @Test
  void aRepeatedCancellationByKeySparesAnEarlierJob() throws InterruptedException {
    run("groups settings jobs --group workers --preset jobs");
    Message.Builder job = Message.builder("").key("customer");
    broker.topic("jobs").publish(job.build());
    broker.topic("jobs").publish(job.delayMillis(3_600_000).build());

    assertThat(run("job jobs customer --cancel")).isEqualTo("canceled: the job had not started\n");
    assertThat(served.run().exit("job", "jobs", "customer", "--cancel")).isEqualTo(2);
    assertThat(run("job jobs 0:0")).contains("waiting");
  }

  @Test
  void limitsAGroupAndCancelsAJob() throws InterruptedException {
    publish("a");
    String settings = "groups settings jobs --group workers ";
    assertThat(run(settings + "--rate-limit 10 --rate-period 1m --max-running 3"))
        .containsPattern("rate limit +10 in 1m\nmax running +3\n");
    assertThat(run(settings + "--rate-limit 0")).doesNotContain("rate limit");
    assertThat(run("job jobs 0:0 --retry-now --json")).isEqualTo("{\"retried\":false}\n");
    assertThat(run("job jobs 0:0 --cancel")).isEqualTo("canceled: the job may have started\n");
    assertThat(run("job jobs 0:0")).contains("dropped", "it was canceled");
    assertThat(served.run().exit("job", "jobs", "0:0", "--cancel")).isEqualTo(1);
  }
}
