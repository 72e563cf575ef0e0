package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.TopicOptions;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the console shows is current or has its age, and no click leads nowhere. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleFreshnessSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private static Path folder;

  private static Browser browser;
  private static Daemon daemon;
  private static BlipMQ broker;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.open(folder);
    daemon = Daemon.in(folder).start();
    broker = daemon.client();
    browser.watch();
    browser.look(1280, 800, false);
  }

  @AfterAll
  static void stop() {
    browser.close();
    broker.close();
    daemon.close();
  }

  /** The browser also reports requests that fail or are redirected, which these tests provoke. */
  @AfterEach
  void noScriptHasFailed() throws IOException, InterruptedException {
    assertThat(browser.complaints())
        .allMatch(one -> one.matches(".*\"source\":\"(network|security)\".*"));
  }

  private static ConsoleWindow console(String screen) throws IOException, InterruptedException {
    return ConsoleWindow.open(browser, daemon.port()).go(screen);
  }

  private static void publish(String topic, int count, String text) {
    broker.topic(topic).publishBatch(Collections.nCopies(count, Message.of(text))).join();
  }

  /** Makes dead letters of the group {@code workers}. */
  private static void fail(String topic, int count, String text) throws InterruptedException {
    long before = letters(topic);
    try (Consumer workers = broker.subscribe(topic, "workers")) {
      publish(topic, count, text);
      for (int i = 0; i < count; i++) {
        workers.reject(workers.receive(LONG).orElseThrow(), "broken");
      }
      await().atMost(LONG).until(() -> letters(topic) == before + count);
    }
  }

  private static long letters(String topic) {
    return broker.admin().deadLetters("", 100).stream()
        .filter(one -> one.topic().equals(topic))
        .mapToLong(one -> one.count())
        .sum();
  }

  @Test
  void theJournalsGaugeFollowsTheJournal() throws Exception {
    console("").see("This broker");
    String mebibytes =
        "Number(document.querySelector('.figures').innerText.match(/Journal\\s+([\\d.]+) MiB/)?.[1]"
            + " ?? 0)";
    double before = Double.parseDouble(browser.run(mebibytes));
    for (int i = 0; i < 40; i++) {
      publish("films", 1, "x".repeat(1 << 19));
    }
    browser.run("until('a larger journal', () => %s > %s + 1)".formatted(mebibytes, before));
  }

  @Test
  void purgedMessagesLeaveTheList() throws Exception {
    publish("news", 2, "stale story");
    ConsoleWindow window = console("topics/news").see("stale story").press("Purge");
    window.fill("Type news", "news").press("Purge").seeNoMore("stale story");

    publish("news", 1, "other story");
    window.press("Newer").see("other story");
    broker.admin().purge("news", List.of());
    window.seeNoMore("other story").see("The topic is empty");
  }

  @Test
  void aTopicThatWasDeletedElsewhereSaysSo() throws Exception {
    publish("brief", 1, "a");
    ConsoleWindow window = console("topics/brief?tab=figures").see("Largest lag");
    broker.topics().delete("brief");
    assertThat(window.see("does not exist").shows("Largest lag")).isFalse();
    publish("brief", 2, "b");
    window.see("Messages\n2").go("topics?search=brief").see("1 topic");
    broker.topics().delete("brief");
    window.see("gone").see("0 topics");
  }

  @Test
  void theGroupOfADeletedTopicSaysSo() throws Exception {
    broker.subscribe("fleeting", "readers").close();
    ConsoleWindow window = console("groups/fleeting/readers").see("Acknowledged");
    broker.topics().delete("fleeting");
    assertThat(window.see("no longer exists").shows("Acknowledged")).isFalse();
  }

  @Test
  void aDurationIsNotRoundedDownToItsLargestUnit() throws Exception {
    broker.topics().create("aging", TopicOptions.defaults().withDefaultTtl(Duration.ofHours(47)));
    ConsoleWindow window = console("topics/aging?tab=figures").see("1 d 23 h");
    broker.topics().alter("aging", TopicOptions.defaults().withDefaultTtl(Duration.ofSeconds(90)));
    window.see("1 min 30 s");
  }

  @Test
  void aPausedScheduleIsNotDue() throws Exception {
    broker
        .admin()
        .schedules()
        .declare(Schedule.of("yearly", "0 3 1 1 *", "chores", Message.of("a")));
    ConsoleWindow window = console("schedules").press("Pause").see("Resume").press("Change");
    window.fill("Topic", "errands").press("Save").see("yearly was saved, and is still paused");
    assertThat(window.shows("next due")).isFalse();
  }

  @Test
  void deadLettersAreSortedByTheirCount() throws Exception {
    fail("few", 1, "a");
    fail("many", 3, "a");
    console("dead-letters").see("many").press("Count");
    browser.run(
        "until('the order', () => document.querySelector('tbody tr')?.innerText.includes('many'))");
  }

  @Test
  void aGroupIsFoundByItsName() throws Exception {
    broker.subscribe("invoices", "bookkeeping").close();
    ConsoleWindow window = console("settings").see("wal.fsync_policy").press("Go to");
    window.fill("Topic, group", "bookk").see("bookkeeping of invoices");
  }

  @Test
  void anEmptyBrokerSaysWhatToDoFirst(@TempDir Path own) throws Exception {
    try (Daemon empty = Daemon.in(own).with("BLIPMQ_CONSOLE_READ_ONLY", "true").start();
        BlipMQ client = empty.client()) {
      ConsoleWindow window = ConsoleWindow.open(browser, empty.port()).see("blipmq pub demo hello");
      window.checkAccess();
      client.topic("demo").publish("hello");
      window.seeNoMore("blipmq pub demo hello");

      // A read-only console offers no form that the broker would refuse.
      assertThat(window.shows("Publish")).isFalse();
      window.go("publish").see("This console is read-only");
    }
  }

  @Test
  void aPageOutlastsAnOutage(@TempDir Path own) throws Exception {
    try (Daemon node = Daemon.in(own).with("PORT", String.valueOf(Ports.reserve())).start()) {
      try (BlipMQ client = node.client()) {
        client
            .topic("archive")
            .publishBatch(Collections.nCopies(6, Message.of(new byte[1 << 19])))
            .join();
      }
      ConsoleWindow window = ConsoleWindow.open(browser, node.port()).see("This broker");
      window.press("Frozen").see("Frozen since");
      assertThat(node.stop()).isZero();
      window.see("The broker is not responding").press("Topics").see("opens as soon as");

      node.start();
      window.seeAfterOutage("archive", "3 MiB");
    }
  }

  @Test
  void theEndOfALoginLeadsToTheFormAndBack(@TempDir Path own) throws Exception {
    String config =
        "[server]\nport = 0\n[metrics]\nport = 0\n[auth]\nallowed_api_keys = [\"s3cret-all\"]\n";
    Path file = Files.writeString(own.resolve("blipmq.toml"), config);
    try (Daemon locked = Daemon.in(own).withConfig(file).start()) {
      ConsoleWindow window = ConsoleWindow.open(browser, locked.port());
      window.fill("API key", "s3cret-all").press("Log in").see("This broker");
      window.go("publish?topic=orders").see("Templates").press("Publish").see("Offset 0");
      window
          .go("topics/orders?tab=figures")
          .see("No subscriptions")
          .press("Purge")
          .see("1 message");

      // The broker forgets the login, as after twelve hours; BrowserSessionsTest moves the clock.
      browser.run(
          """
          fetch('login').then(answer => answer.json())
            .then(({ token }) => fetch('logout', { method: 'POST', headers: { 'X-CSRF-Token': token } }))
            .then(() => '')
          """);
      window.see("Your login has ended").fill("API key", "s3cret-all").press("Log in");
      window.see("Messages\n1");
    }
  }

  @Test
  void aPageFollowsAChangeOfLeader(@TempDir Path own) throws Exception {
    try (RunningCluster cluster = new RunningCluster(own, 3).withSteadyLeader().start();
        BlipMQ client = cluster.client()) {
      ConsoleWindow window = ConsoleWindow.open(browser, cluster.node(cluster.leader()).port());
      window.go("cluster").see("All nodes are healthy").checkAccess();

      cluster.moveLeader();
      window.reloaded().see(cluster.leader() + "\tleader").seeNoMore("not responding");
      window.go("publish?topic=after").see("Templates");
      window.press("Publish").see("Offset 0");
      assertThat(client.topics().describe("after").published()).isEqualTo(1);
    }
  }

  @Test
  void anOverviewThatCouldNotBeLoadedSaysSo(@TempDir Path own) throws Exception {
    try (Daemon node = Daemon.in(own).start()) {
      ConsoleWindow window = ConsoleWindow.open(browser, node.port()).see("This broker");
      window.go("settings").see("wal.fsync_policy");
      assertThat(node.stop()).isZero();
      window.see("The broker is not responding").press("Overview").see("Furthest behind");
      assertThat(window.shows("No group is behind")).isFalse();
      window.see("This could not be loaded");
    }
  }

  @Test
  void aNegativeOffsetIsExplained() throws Exception {
    publish("ledger", 1, "entry");
    ConsoleWindow window = console("topics/ledger").see("entry").fill("Up to offset", "-5");
    window.see("“-5” is not an offset").fill("Up to offset", "0").see("entry");
    assertThat(window.shows("is not a")).isFalse();
  }

  @Test
  void anErrorStaysOnItsScreen() throws Exception {
    ConsoleWindow window = console("publish?topic=late").fill("Delay", "5").press("Publish");
    window.see("needs a unit").go("settings").see("wal.fsync_policy");
    assertThat(window.shows("needs a unit")).isFalse();
  }
}
