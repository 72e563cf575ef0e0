package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.JobStatus;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The page of a group whose jobs all fail. With {@code -Dblipmq.pictures=FOLDER}, it saves what the
 * browser shows.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleJobsSystemTest {
  private static final @Nullable String PICTURES = System.getProperty("blipmq.pictures");
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String ERROR = "SMTPError: 451 <em>try again later</em>";

  @TempDir private static Path folder;
  private static Browser browser;
  private static Daemon daemon;
  private static BlipMQ broker;
  private static Traffic traffic;

  @BeforeAll
  static void start() throws Exception {
    browser = Browser.shared();
    daemon = Daemon.in(folder).start();
    broker = daemon.client();
    traffic = Traffic.on(broker, "traffic");
    browser.watch();
  }

  @AfterEach
  void theTrafficStillRuns() {
    traffic.awaitMore(0);
  }

  @AfterAll
  static void stop() {
    browser.close();
    traffic.close();
    broker.close();
    daemon.close();
  }

  @AfterEach
  void thePageHasNoErrors() throws Exception {
    assertThat(browser.complaints()).isEmpty();
  }

  /** Returns the worker, which is closed with its client. */
  private static Consumer failing(String topic, int jobs, int retries) throws Exception {
    Consumer worker =
        broker.subscribe(
            topic,
            SubscribeOptions.group("workers")
                .forJobs()
                .withMaxRetries(retries)
                .withRetryBackoff(Duration.ofHours(1))
                .withAckDeadline(Duration.ofHours(1)));
    fail(worker, topic, 0, jobs);
    return worker;
  }

  private static void fail(Consumer worker, String topic, int from, int to) throws Exception {
    for (int i = from; i < to; i++) {
      broker.topic(topic).publish(Message.builder("mail").key("<em>" + i + "</em>").build());
      worker.nack(worker.receive(LONG).orElseThrow(), ERROR);
    }
  }

  private static ConsoleWindow open(String topic, int width) throws Exception {
    browser.look(width, 800, false);
    return ConsoleWindow.open(browser, daemon.port()).go("groups/" + topic + "/workers");
  }

  private static void save(ConsoleWindow window, String name) throws Exception {
    if (PICTURES != null) {
      Files.write(
          Files.createDirectories(Path.of(PICTURES)).resolve(name + ".png"), window.picture());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1280, 390})
  void theFirstScreenShowsTheErrorAsText(int width) throws Exception {
    String topic = "mail-" + width;
    Consumer worker = failing(topic, 10, 5);
    ConsoleWindow window = open(topic, width).see("Every job is failing");
    fail(worker, topic, 10, 20);
    broker.topic(topic).publish("running");
    assertThat(worker.receive(LONG)).isPresent();
    window.see("20 ×\n" + ERROR).see("<em>0</em>").see("holds 1 job");
    save(window, "group-" + width);

    assertThat(browser.run("document.querySelector('h1').innerText")).contains(topic);
    assertThat(browser.run("document.querySelectorAll('main em').length")).isEqualTo("0");
    assertThat(
            browser.run(
                "document.querySelector('.errors').getBoundingClientRect().bottom < innerHeight"))
        .isEqualTo("true");
    assertThat(
            browser.run(
                "[...document.querySelectorAll('html, .jobs .table')]"
                    + ".every(box => box.scrollWidth <= box.clientWidth)"))
        .isEqualTo("true");
    window.checkAccess().press("Next").see("<em>19</em>").seeNoMore("<em>0</em>");
    browser.run("document.querySelector('.jobs').scrollIntoView(); ''");
    save(window, "group-charts-" + width);
  }

  @ParameterizedTest
  @ValueSource(ints = {1280, 390})
  void aPlainGroupHasMessagesAndConsumers(int width) throws Exception {
    String topic = "events-" + width;
    Consumer consumer =
        broker.subscribe(
            topic,
            SubscribeOptions.group("billing")
                .withRetryBackoff(Duration.ofHours(1))
                .withAckDeadline(Duration.ofHours(1)));
    fail(consumer, topic, 0, 2);
    broker.topic(topic).publish("held");
    assertThat(consumer.receive(LONG)).isPresent();
    browser.look(width, 800, false);
    ConsoleWindow window =
        ConsoleWindow.open(browser, daemon.port()).go("groups/" + topic + "/billing");
    window.see("Every message is failing").see("holds 1 message").see("Consumers\n1");
    save(window, "plain-group-" + width);

    assertThat(browser.run("document.querySelector('main').innerText"))
        .contains("\nMessages\n", "Messages in flight")
        .doesNotContainIgnoringCase("worker")
        .doesNotContainPattern("(?i)(?<!blipmq )job");
    assertThat(browser.run("document.documentElement.scrollWidth <= innerWidth")).isEqualTo("true");
  }

  @Test
  void deadJobsShowTheirErrorToo() throws Exception {
    failing("dead", 3, 0);
    open("dead", 1280).see("Every job is failing").see("3 ×\n" + ERROR).see("failed, the latest");
  }

  @Test
  void theLatestErrorsOfAPatternAreFromAllItsTopics() throws Exception {
    try (Consumer worker =
        broker.subscribe("parts/#", SubscribeOptions.group("workers").withMaxRetries(0))) {
      fail(worker, "parts/most", 0, 20);
      for (int part = 0; part < 2; part++) {
        broker.topic("parts/" + part).publish("part");
        worker.nack(worker.receive(LONG).orElseThrow(), "out of stock");
      }
      await().atMost(LONG).until(() -> broker.admin().groupStats("parts/#", "workers").lag() == 0);
    }
    ConsoleWindow window = open("parts%2F%23", 1280);
    window.see("latest 20 dead letters").see("2 ×\nout of stock").see("18 ×");

    // One topic that cannot be read does not hide the errors of the others.
    browser.run(
        """
        { const send = fetch;
          window.fetch = async (url, options) => url.includes('dlq~2Fparts~2F1~2F')
            ? Response.json({ detail: 'refused' }, { status: 403 }) : send(url, options); }
        """);
    window.go("groups").go("groups/parts%2F%23/workers").see("1 ×\nout of stock").see("18 ×");

    // An empty list speaks only for its own topic.
    window.go("dead-letters/parts%2F0/workers").press("Discard all");
    window.fill("Type workers", "workers").press("Discard").see("no failed messages from parts/0");
  }

  @Test
  void retriesAndCancelsAJobAndSetsLimits() throws Exception {
    Consumer worker = failing("one", 1, 5);
    ConsoleWindow window = open("one", 1280).press("Retry now").see("The job is due now.");
    worker.nack(worker.receive(LONG).orElseThrow(), "still down");
    window.see("still down").press("Cancel …").press("Cancel the job").see("No job is");
    assertThat(broker.admin().jobStatus("one", "0:0", "").state())
        .isEqualTo(JobStatus.State.DROPPED);

    window
        .press("Change")
        .fill("Rate limit", "10")
        .fill("Rate period", "1m")
        .fill("Running jobs", "3")
        .press("Save")
        .see("Running jobs\n3");
    assertThat(broker.admin().groupSettings("one", "workers").toMap())
        .containsEntry("rate_limit", "10")
        .containsEntry("rate_period_ms", "60000");
    window.press("Change").fill("Running jobs", "").press("Save").see("Running jobs\nno limit");
  }
}
