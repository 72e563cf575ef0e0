package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Job;
import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests today's Python and Node.js packages. */
final class PackagesSystemTest extends PackageSuites {
  private static final Duration LONG = Duration.ofSeconds(60);

  @Test
  @Tag("slow")
  void python() throws Exception {
    run(Suite.JOBS);
  }

  @Test
  @Tag("slow")
  void celery() throws Exception {
    run(Suite.CELERY);
  }

  @Test
  @Tag("slow")
  void celeryOptions() throws Exception {
    run(Suite.CELERY_OPTIONS);
  }

  @Test
  @Tag("slow")
  void django() throws Exception {
    run(Suite.DJANGO);
  }

  @Test
  @Tag("slow")
  void djangoOutlastsARestartOfPostgres() throws Exception {
    run(Suite.DATABASE);
  }

  @Test
  @Tag("slow")
  void pythonInApplications() throws Exception {
    run(Suite.APPLICATIONS);
  }

  @Test
  @Tag("slow")
  void asyncioKeepsTheOrderOfItsCalls() throws Exception {
    run(Suite.ORDER);
  }

  @Test
  @Tag("slow")
  void pythonInServersThatForkAndBehindProxies() throws Exception {
    run(Suite.SERVERS);
  }

  @Test
  @Tag("slow")
  void burstsAreStoredOnceAndInOrderThroughCutsAKillAndAFailover() throws Exception {
    assumeNode();
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    String[] command = {pythonWith("sys"), "bursts.py", "--cuts=5", "--kills=1", "--failovers=1"};
    expectSuccess(start("../verification/campaigns/subscribers", "", command));
  }

  @Test
  @Tag("slow")
  void everyWorkerKeepsTheContract() throws Exception {
    runContract("--deadline=10");
  }

  @Test
  @Tag("campaign")
  void everyWorkerKeepsTheContractInAClusterWithTls() throws Exception {
    runContract("--cluster", "--deadline=10");
  }

  @Test
  @Tag("slow")
  void everySubscriberResumesAfterCutsAKillAndAFailover() throws Exception {
    runSubscribers("--cuts=5", "--kills=1", "--failovers=1");
  }

  @Test
  @Tag("campaign")
  void everySubscriberResumesAfterManyFaults() throws Exception {
    runSubscribers();
  }

  @ParameterizedTest
  @MethodSource("io.blipmq.system.EarlierRelease#all")
  @Tag("campaign")
  void everySubscriberReplaysAnEarlierJournal(EarlierRelease release) throws Exception {
    runSubscribers("--journal-of=" + release.checkout(), "--cuts=10", "--failovers=0");
  }

  @Test
  @Tag("slow")
  void everySubscriberOfThePreviousReleaseResumes() throws Exception {
    Path previous = EarlierRelease.last().checkout();
    List<String> options =
        new ArrayList<>(List.of("--clients-of=" + previous, "--journal-of=" + previous));
    if (!Boolean.getBoolean("blipmq.campaign")) {
      options.addAll(List.of("--cuts=3", "--kills=1", "--failovers=0"));
    }
    runSubscribers(options.toArray(String[]::new));
  }

  @Test
  @Tag("slow")
  void node() throws Exception {
    runNodeTests();
  }

  @Test
  @Tag("slow")
  void everyClientReadsAndAnswersEveryOther() throws Exception {
    assumeNode();
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    try (Daemon daemon = Daemon.in(folder).start();
        ClientTable table = new ClientTable(daemon, folder)) {
      table.check(CLIENTS, pythonWith("sys"));
    }
  }

  @Test
  void javaAndPythonTakeEachOthersJobs() throws Exception {
    String program =
        """
        from blipmq import Queue
        with Queue("doubled").work(lambda job: int(job.data) * 2):
            assert Queue("greeted").enqueue({"name": "Zoë"}, keep_result=True).result(60) == "hello"
        """;
    try (Daemon daemon = Daemon.in(folder).start();
        BlipMQ blip = daemon.client();
        Consumer greeter = blip.topic("greeted").subscribe("workers")) {
      Path script = Files.writeString(folder.resolve("both.py"), program);
      Process python =
          start("python", "127.0.0.1:" + daemon.port(), pythonWith("sys"), script.toString());
      try {
        Job doubled = blip.enqueue("doubled", Message.builder("21").keepResult().build());
        assertThat(doubled.await(LONG).result().map(Message::text)).hasValue("42");
        Delivery job = greeter.receive(LONG).orElseThrow();
        assertThat(job.text()).isEqualTo("{\"name\":\"Zoë\"}");
        blip.reply(job, Message.of("hello")).join();
        greeter.ack(job);
        expectSuccess(python);
      } finally {
        python.destroyForcibly();
      }
    }
  }

  private void runContract(String... options) throws IOException, InterruptedException {
    assumeNode();
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    Stream<String> command =
        Stream.concat(Stream.of(pythonWith("celery"), "contract.py"), Stream.of(options));
    expectSuccess(start("../verification/campaigns/workers", "", command.toArray(String[]::new)));
  }

  private void runSubscribers(String... options) throws IOException, InterruptedException {
    assumeNode();
    assumeTrue(
        Programs.find("chromium", "chromium-browser", "google-chrome").isPresent(),
        "no chromium: apt install chromium");
    expectSuccess(start("node", "", "node_modules/.bin/tsc", "--noCheck"));
    Stream<String> command =
        Stream.concat(Stream.of(pythonWith("sys"), "subscribers.py"), Stream.of(options));
    expectSuccess(
        start("../verification/campaigns/subscribers", "", command.toArray(String[]::new)));
  }
}
