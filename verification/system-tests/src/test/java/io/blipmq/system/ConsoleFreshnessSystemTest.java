package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.Schedule;
import io.blipmq.api.Schedules;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.testkit.daemon.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the console shows is current or has its age, and no click leads nowhere. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleFreshnessSystemTest extends ConsoleWithTraffic {
  /** The browser also reports requests that fail or are redirected, which these tests provoke. */
  @AfterEach
  void noScriptHasFailed() throws IOException, InterruptedException {
    assertThat(browser.complaints())
        .allMatch(one -> one.matches(".*\"source\":\"(network|security)\".*"));
  }

  private static ConsoleWindow console(String screen) throws IOException, InterruptedException {
    return ConsoleWindow.open(browser, daemon.port()).hurried().go(screen);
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
  void aTopicThatIsReplacedBetweenTwoUpdatesShowsItsNewMessages() throws Exception {
    publish("phoenix", 2, "old feather");
    ConsoleWindow window = console("topics/phoenix?tab=figures").see("No subscriptions");
    window.go("topics/phoenix").see("old feather").press("Frozen").see("Frozen since");
    broker.topics().delete("phoenix");
    publish("phoenix", 3, "new feather");
    window.press("Live").see("new feather");
    assertThat(window.shows("old feather")).isFalse();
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
  void goingToANameInAPatternTopicShowsOnlyThatName() throws Exception {
    broker.topics().create("parcels/#", TopicOptions.defaults());
    publish("parcels/4711", 1, "two hats");
    publish("parcels/4712", 1, "one scarf");
    ConsoleWindow window = console("settings").see("wal.fsync_policy").press("Go to");
    window.fill("Topic, group", "parcels/4711").see("parcels/#");
    browser.run("document.querySelector('[role=option]').click()");
    assertThat(window.value("Name or pattern")).isEqualTo("parcels/4711");
    assertThat(window.see("two hats").shows("one scarf")).isFalse();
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
  void aDialogKeepsItsTextAndItsWarningWhenTheBrokerReturns() throws Exception {
    publish("attic", 1, "dust");
    try (PoorLink link = new PoorLink(daemon.port())) {
      ConsoleWindow window = ConsoleWindow.open(browser, link.port()).go("topics/attic");
      window.see("dust").press("Purge").see("This deletes").fill("Type attic", "attic");
      link.goDown();
      window.press("Purge").see("may or may not have been done");
      // A broker that has restarted does not know the login either.
      browser.clearCookies();
      link.heal();
      window.see("has reconnected").seeNoMore("Offline").see("dust");
      assertThat(window.value("Type attic")).isEqualTo("attic");
      assertThat(window.shows("may or may not have been done")).isTrue();
      assertThat(browser.run("document.querySelector('dialog .primary').disabled"))
          .isEqualTo("true");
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
  void anOverviewThatCouldNotBeLoadedSaysSo() throws Exception {
    try (PoorLink link = new PoorLink(daemon.port())) {
      ConsoleWindow window = ConsoleWindow.open(browser, link.port()).see("This broker");
      window.go("settings").see("wal.fsync_policy");
      link.goDown();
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

  @Test
  void aTopicIsCalledEmptyOnlyWhileItIs() throws Exception {
    Retention two = new Retention(2, 0, Duration.ZERO);
    broker.topics().create("ticker", TopicOptions.defaults().withRetention(two));
    ConsoleWindow window = console("topics/ticker").see("The topic is empty");
    publish("ticker", 2, "first quote");
    window.see("first quote");
    publish("ticker", 2, "second quote");
    assertThat(window.seeNoMore("first quote").shows("The topic is empty")).isFalse();
    window.see("second quote").fill("Text in", "third").see("No match");
    publish("ticker", 1, "third quote");
    window.see("third quote");
  }

  @Test
  void aBusyTopicIsNeverCalledEmpty() throws Exception {
    Retention fifty = Retention.ofMessages(50);
    broker.topics().create("rapids", TopicOptions.defaults().withRetention(fifty));
    try (Traffic rapids = Traffic.on(broker, "rapids")) {
      rapids.awaitMore(2);
      ConsoleWindow window = console("topics/rapids").see("noise");
      String untilReplaced =
          """
          { const calledEmpty = watchFor('is empty');
            const newest = () => document.body.innerText.match(/noise \\d+/)?.[0];
            until('a message', newest)
              .then(first => until('a newer message', () => (newest() ?? first) !== first))
              .then(calledEmpty); }
          """;
      assertThat(browser.run(untilReplaced)).isEqualTo("false");
      assertThat(window.shows("could not be loaded")).isFalse();
    }
  }

  @Test
  void aListThatIsReplacedWhileItLoadsOlderMessagesIsNotCalledEmpty() throws Exception {
    broker.topics().create("relay", TopicOptions.defaults().withRetention(Retention.ofMessages(2)));
    publish("relay", 2, "first baton");
    ConsoleWindow window = console("settings").see("wal.fsync_policy");
    browser.run(
        """
        var calledEmpty = watchFor('is empty');
        { const [send, noticed] = [fetch, Promise.withResolvers()];
          window.fetch = async (url, options) => {
            await (/before=\\d/.test(url) && noticed.promise);
            const answer = await send(url, options);
            if (url.endsWith('after=&max=1')) {
              answer.clone().text().then(noticed.resolve);
            }
            return answer;
          }; }
        """);
    window.go("topics/relay").see("first baton");
    publish("relay", 2, "second baton");
    window.see("second baton");
    assertThat(browser.run("calledEmpty()")).isEqualTo("false");
  }

  @Test
  void aSearchFromATimeEndsOnABusyTopicAndFindsWhatArrivesLater() throws Exception {
    ConsoleWindow window = console("topics/traffic?from=2001-01-01T00:00:00Z&text=signal");
    window.see("No match");
    publish("traffic", 1, "a signal");
    window.see("a signal");
  }

  @Test
  void aRepeatedReadWaitsForItsLastAnswer() throws Exception {
    console("settings").see("wal.fsync_policy");
    String unanswered =
        """
        import(document.querySelector('script').src).then(async ({ app }) => {
          let [rounds, reads] = [0, 0];
          const looks = [() => rounds++, () => new Promise(() => reads++)];
          await until('two rounds', () => looks.forEach(app.repeat) ?? rounds >= 2);
          return reads;
        })
        """;
    assertThat(browser.run(unanswered)).isEqualTo("1");
  }

  @Test
  void anEmptyListFillsItself() throws Exception {
    ConsoleWindow window = console("topics?search=newcomer").see("No match");
    publish("newcomer/1", 1, "a");
    window.see("newcomer/1");
  }

  @Test
  void aSearchFromATimeGoesOnToTheNewestMessage() throws Exception {
    for (int i = 0; i < 21; i++) {
      publish("barn", 1_000, "hay");
    }
    publish("barn", 1, "a needle");
    ConsoleWindow window = console("topics/barn?from=2001-01-01T00:00:00Z&text=needle");
    window.see("a needle").fill("Text in", "pin").see("0 found among all 21,001").see("No match");
  }

  @Test
  void aSearchFieldKeepsATypedSpace() throws Exception {
    publish("shoes", 1, "red shoes");
    ConsoleWindow window = console("topics/shoes").fill("Text in", "red ").see("1 found");
    assertThat(window.value("Text in")).isEqualTo("red ");
    window.go("topics/shoes?text=blue").see("No match");
    assertThat(window.value("Text in")).isEqualTo("blue");
  }

  @Test
  void aReconnectionKeepsWhatIsBeingTyped() throws Exception {
    publish("socks", 1, "wool");
    ConsoleWindow window = console("topics/socks").see("wool");
    browser.run(
        """
        import(document.querySelector('script').src).then(async ({ app }) => {
          // The pause after the typing lasts until the page has reconnected.
          const later = setTimeout;
          const reconnected = Promise.withResolvers();
          window.setTimeout = run => void reconnected.promise.then(run);
          await fill('Text in', 'wool');
          window.setTimeout = later;
          await app.live.lost();
          reconnected.resolve();
        })
        """);
    window.see("1 found");
  }

  @Test
  void aRowThatStaysInPlaceSaysThatItsMessageHasMovedOn() throws Exception {
    SubscribeOptions patient = SubscribeOptions.group("ovens").withAckDeadline(Duration.ofHours(1));
    try (Consumer ovens = broker.subscribe("loaves", patient)) {
      publish("loaves", 1, "rye");
      Delivery loaf = ovens.receive(LONG).orElseThrow();
      ConsoleWindow window = console("groups/loaves/ovens").see("Cancel …");
      browser.run("document.querySelector('.jobs tbody a').focus({ focusVisible: true })");
      ovens.ack(loaf);
      window.see("was in flight");
      assertThat(browser.run("document.querySelector('.jobs tbody button').disabled"))
          .isEqualTo("true");
      browser.run("document.activeElement.blur()");
      window.see("No message is in flight");
    }
  }

  @Test
  void aFrozenPageChangesTheCurrentOptionsOfATopic() throws Exception {
    TopicOptions hour = TopicOptions.defaults().withDefaultTtl(Duration.ofHours(1));
    broker.topics().create("ice", hour);
    ConsoleWindow window = console("topics/ice?tab=figures").see("No subscriptions");
    window.press("Frozen").see("Frozen since");
    broker.topics().alter("ice", hour.withDefaultTtl(Duration.ofHours(2)));
    assertThat(window.press("Change").value("Time to live")).isEqualTo("2h");
    window.fill("Time to live", "1h").press("Save").see("were saved").press("Live");
    assertThat(broker.topics().describe("ice").options()).isEqualTo(hour);
  }

  @Test
  void aFrozenPageChangesTheCurrentSettingsOfAGroupAndASchedule() throws Exception {
    SubscribeOptions skaters = SubscribeOptions.group("skaters");
    broker.subscribe("pond", skaters.withMaxRetries(3)).close();
    ConsoleWindow window = console("groups/pond/skaters").see("Retries\n3");
    window.press("Frozen").see("Frozen since");
    broker.subscribe("pond", skaters.withMaxRetries(9)).close();
    assertThat(window.press("Change").value("Retries")).isEqualTo("9");
    window.fill("Retries", "4").press("Save").see("Retries\n4");

    // It is the first in the list.
    Schedules schedules = broker.admin().schedules();
    schedules.declare(Schedule.of("a-thaw", "0 3 1 3 *", "pond", Message.of("melt")));
    window.go("schedules").see("0 3 1 3 *");
    schedules.declare(Schedule.of("a-thaw", "0 3 1 4 *", "pond", Message.of("melt")));
    String cron = window.press("Change").value("Cron expression");
    window.press("Cancel").press("Live");
    schedules.delete("a-thaw");
    assertThat(cron).isEqualTo("0 3 1 4 *");
  }

  @Test
  void aFrozenPageShowsTheScreensThatItOpensAndItsOwnChanges() throws Exception {
    broker.subscribe("snow", "plows").close();
    ConsoleWindow window = console("settings").press("Frozen").see("Frozen since");
    window.go("groups/snow/plows").see("Acknowledged").press("Pause").see("Resume\nMove");
    window.see("Frozen since").press("Live");
  }

  @Test
  void searchesRecoverFromACutLink() throws Exception {
    publish("cable", 1, "copper");
    publish("cable", 1, "glass");
    try (PoorLink link = new PoorLink(daemon.port())) {
      ConsoleWindow window = ConsoleWindow.open(browser, link.port()).go("topics").see("cable");
      link.goDown();
      window.fill("Part of a name", "cabl").see("This could not be loaded");
      link.heal();
      window.see("1 topic").seeNoMore("not responding").press("cable").see("copper");

      window.press("Frozen").see("Frozen since");
      link.goDown();
      window.fill("Text in", "copper").see("This could not be loaded");
      link.heal();
      window.see("1 found among all 2");

      link.goDown();
      window.press("Go to").fill("Topic, group", "cabl");
      browser.run("until('a failure', () => stages()[0].innerText.includes('not responding'))");
      link.heal();
      browser.run("until('the topic', () => stages()[0].innerText.includes('cable'))");
    }
  }

  @Test
  void aHalfTypedFilterIsExplainedInPlaceOfTheList() throws Exception {
    broker.topic("sieve").publish(Message.builder("flour").key("eu").build());
    ConsoleWindow window = console("topics/sieve").see("flour").fill("Filter", "key ==");
    window.see("This could not be loaded").fill("Filter", "key == 'eu'").see("1 found");
    assertThat(browser.run("document.querySelectorAll('.note').length")).isEqualTo("0");
  }

  @Test
  void aHeaderThatWouldBeDroppedStopsThePublish() throws Exception {
    ConsoleWindow window = console("publish?topic=tagged").press("Add a header");
    window.fill("Value of header 1", "red").press("Publish").see("Header 1 has no name");
    window.fill("Name of header 1", "tag").press("Add a header").fill("Name of header 2", "tag");
    window.press("Publish").see("“tag” appears more than once");
    window.fill("Name of header 2", "size").press("Publish").see("Offset 0");
    assertThat(window.shows("more than once")).isFalse();
  }

  @Test
  void aRetainedValueCanBeReadInFullWithoutItsMessage() throws Exception {
    broker.topic("manual").publish(Message.builder("a".repeat(400) + "end").retained().build());
    broker.admin().purge("manual", List.of());
    console("retained?filter=manual").press("aaa").see("aend").checkAccess().press("Close");
  }

  @Test
  void aLongPayloadSaysThatItIsCutOffAndCanBeDownloaded() throws Exception {
    publish("novels", 1, "é".repeat(250_000) + "end");
    ConsoleWindow window = console("topics/novels").see("Only the beginning is shown");
    browser.run("URL.createObjectURL = blob => (window.saved = blob) && '#/topics/novels'; ''");
    browser.run("HTMLAnchorElement.prototype.click = () => {}; ''");
    window.press("Download");
    assertThat(browser.run("saved.text()")).isEqualTo("é".repeat(250_000) + "end");
  }

  @Test
  void textsAreWrittenForPeople() throws Exception {
    long old = Instant.parse("2019-06-15T12:00:00Z").toEpochMilli();
    Retention five = new Retention(5, 0, Duration.ZERO);
    broker.topics().create("100%", TopicOptions.defaults().withPartitions(2).withRetention(five));
    broker.topic("100%").publish(Message.builder("antique").createdMillis(old).build());
    ConsoleWindow window = console("topics/100%").see("antique").see("2019");
    window.press("Figures").see("5 messages per partition").press("Change");
    window.fill("Time to live", "soon").press("Save").see("Time to live: ");
    window.go("publish?topic=a").fill("Delay", "soon").press("Publish").see("Delay: ");
    assertThat(window.shows("line 1")).isFalse();
    window.go("settings").fill("Name or description", "Listeners").see("see Listeners.");
    assertThat(window.shows("`")).isFalse();
  }
}
