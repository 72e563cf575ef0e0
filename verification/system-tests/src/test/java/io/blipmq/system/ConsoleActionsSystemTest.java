package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.Schedule;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An action of the console does what it has shown, once, and reports what the broker did. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleActionsSystemTest extends ConsoleWithTraffic {
  /** The browser also reports the requests that the broker refuses, which these tests provoke. */
  @AfterEach
  void noScriptHasFailed() throws IOException, InterruptedException {
    // The page could otherwise be refused something during the next test.
    browser.go("about:blank");
    assertThat(browser.complaints()).allMatch(one -> one.contains("\"source\":\"network\""));
  }

  private static ConsoleWindow console(String screen) throws IOException, InterruptedException {
    return ConsoleWindow.open(browser, daemon.port()).go(screen);
  }

  private static long depth(String topic) {
    return broker.topics().describe(topic).partitions().stream()
        .mapToLong(one -> one.depth())
        .sum();
  }

  /** Returns the number of the message from {@link Traffic#on}. */
  private static long acknowledgeNext(Consumer consumer) throws InterruptedException {
    Delivery delivery = consumer.receive(LONG).orElseThrow();
    consumer.settle(new Settlement.Accept(List.of(delivery))).join();
    return Long.parseLong(delivery.text().substring("noise ".length()));
  }

  @Test
  void aLowerRetentionCountsWhatItDeletes() throws Exception {
    broker.subscribe("stock", "late").close();
    publish("stock", 100, "hat");
    ConsoleWindow window = console("topics/stock?tab=figures").press("Change");
    window.fill("Keep at most", "10").press("Save").see("90 messages").checkAccess();
    assertThat(depth("stock")).isEqualTo(100);
    window.fill("Type stock", "stock").press("Save and delete").see("were saved");
    assertThat(depth("stock")).isEqualTo(10);

    window.press("Change").fill("For at most", "1ms").press("Save").see("deletes 10 messages");
    window.press("Cancel").press("Change").fill("For at most", "1h");
    window.fill("Time to live", "1ms").press("Save").see("deletes or expires 10 messages");
  }

  /** A topic without a retention can keep less than before. */
  @Test
  void emptyingTheLastLimitAsksFirst() throws Exception {
    var retention = new Retention(100_000, 0, Duration.ZERO);
    broker.topics().create("pantry", TopicOptions.defaults().withRetention(retention));
    ConsoleWindow window = console("topics/pantry?tab=figures");

    window.press("Change").fill("Keep at most", "0").press("Save").see("limited history");
    assertThat(broker.topics().describe("pantry").options().retention()).hasValue(retention);

    window.fill("Type pantry", "pantry").press("Save and delete").see("were saved");
    assertThat(broker.topics().describe("pantry").options().retention()).isEmpty();
    assertThat(browser.complaints()).isEmpty();
  }

  @Test
  void discardingSparesTheDeadLettersThatCameLater() throws Exception {
    fail("mail", 20, "early");
    ConsoleWindow window = console("dead-letters/mail/workers").press("Discard all");
    window.see("20 messages");
    fail("mail", 7, "late");
    window.fill("Type workers", "workers").press("Discard").see("20 messages discarded");
    assertThat(letters("mail")).isEqualTo(7);
  }

  @Test
  void aDeletionAsksAgainIfMoreHasArrived() throws Exception {
    publish("drafts", 2, "a");
    broker.topic("drafts").publish(Message.builder("a").retained().build());
    ConsoleWindow window = console("topics/drafts").press("Delete").see("3 messages");
    window.see("Its retained value is cleared");
    publish("drafts", 5, "b");
    window.fill("Type drafts", "drafts").press("Delete").see("Nothing was deleted");
    window.see("8 messages").checkAccess();
    assertThat(depth("drafts")).isEqualTo(8);

    // Otherwise a busy topic could never be deleted.
    publish("drafts", 1, "c");
    window.press("Also delete").press("Delete").see("drafts was deleted");
  }

  @Test
  void aDeletionAsksAgainIfAFullTopicHasOtherMessagesOrGroups() throws Exception {
    broker.topics().create("ticks", TopicOptions.defaults().withRetention(Retention.ofMessages(3)));
    publish("ticks", 3, "old");
    ConsoleWindow window = console("topics/ticks").press("Delete").see("3 messages");
    publish("ticks", 3, "new");
    window.fill("Type ticks", "ticks").press("Delete").see("Nothing was deleted");

    broker.subscribe("ticks", "latecomers").close();
    window.press("Also delete").press("Delete").see("its group latecomers");
    assertThat(depth("ticks")).isEqualTo(3);
    publish("ticks", 1, "newer");
    window.press("Delete").see("ticks was deleted");
  }

  @Test
  void aMoveToTheEndRedeliversNothingToARunningConsumer() throws Exception {
    try (Consumer consumer = broker.subscribe("feed", "readers")) {
      publish("feed", 2, "old");
      ConsoleWindow window = console("groups/feed/readers").press("Move …").press("To the end");
      window.see("2 messages will be skipped");
      publish("feed", 38, "new");
      for (int i = 0; i < 40; i++) {
        consumer.ack(consumer.receive(LONG).orElseThrow());
      }
      await().atMost(LONG).until(() -> broker.admin().groupStats("feed", "readers").lag() == 0);

      window.press("Move").see("readers has been moved");
      publish("feed", 1, "next");
      assertThat(consumer.receive(LONG).orElseThrow().text()).isEqualTo("next");
    }
  }

  @Test
  void aMoveOnABusyTopicNeitherRepeatsNorSkipsWhatFollowsItsPreview() throws Exception {
    var patient = SubscribeOptions.group("followers").withAckDeadline(Duration.ofHours(1));
    try (Consumer consumer = broker.subscribe("wire", patient);
        Traffic wire = Traffic.on(broker, "wire")) {
      wire.awaitMore(2);
      ConsoleWindow window = console("groups/wire/followers").press("Move …");
      window.press("To the end").see("messages will be skipped");
      wire.awaitMore(2);
      long passed = wire.published();
      long last;
      do {
        last = acknowledgeNext(consumer);
      } while (last < passed);

      window.press("Move").see("followers has been moved");
      assertThat(acknowledgeNext(consumer)).isEqualTo(last + 1);
    }
  }

  @Test
  void aBusyTopicAtItsLimitIsDeletedOnlyWithItsNewMessages() throws Exception {
    broker.topics().create("rush", TopicOptions.defaults().withRetention(Retention.ofMessages(3)));
    try (Traffic rush = Traffic.on(broker, "rush")) {
      rush.awaitMore(3);
      ConsoleWindow window = console("topics/rush").press("Delete").see("This deletes the topic");
      rush.awaitMore(1);
      window.fill("Type rush", "rush").press("Delete").see("Nothing was deleted");
      assertThat(depth("rush")).isPositive();
      window.press("Also delete").press("Delete").see("rush was deleted");
    }
  }

  @Test
  void aMoveOnAPatternSparesNewTopicsAndAsksAgainIfOneIsGone() throws Exception {
    broker.subscribe("carts/#", "tills").close();
    publish("carts/1", 2, "old");
    ConsoleWindow window = console("groups/carts%2F%23/tills").press("Move …").press("To the end");
    window.see("2 messages will be skipped");
    publish("carts/0", 3, "new");
    window.press("Move").see("tills has been moved");
    assertThat(broker.admin().groupStats("carts/#", "tills").lag()).isEqualTo(3);

    window.press("Move …").press("To the end").see("3 messages will be skipped");
    broker.topics().delete("carts/1");
    publish("carts/2", 1, "newer");
    window.press("Move").see("Nothing was moved").see("4 messages will be skipped");
    broker.topics().delete("carts/0");
    window.press("Also skip").press("Move").seeNoMore("Nothing was moved");
    assertThat(broker.admin().groupStats("carts/#", "tills").lag()).isZero();
  }

  @Test
  void aScheduleThatAnotherClientDeclaredIsNeitherReplacedNorDeleted() throws Exception {
    ConsoleWindow window = console("schedules").press("New schedule").fill("Name", "sweep");
    window.fill("Cron", "@daily").fill("Topic", "mine");
    // Only the broker can know of a schedule that is declared while the request is on its way.
    browser.run(
        """
        var realFetch = fetch;
        window.fetch = async (url, options) => {
          if (options?.method === 'PUT') {
            await realFetch(url.split('?')[0], { ...options, body: '{"cron":"@yearly","topic":"theirs"}' });
          }
          return realFetch(url, options);
        };
        ''
        """);
    window.press("Create").see("already exists").press("Cancel");
    assertThat(broker.schedules().find("sweep").orElseThrow().schedule().topic())
        .isEqualTo("theirs");

    window.see("theirs");
    browser.run(
        "[...document.querySelectorAll('tr')].find(row => row.innerText.includes('sweep'))"
            + ".querySelector('.danger').click(); ''");
    window.see("stop publishing to theirs").fill("Type sweep", "sweep");
    broker.schedules().declare(Schedule.of("sweep", "@yearly", "others", Message.of("")));
    window.press("Delete").see("Nothing was deleted").see("stop publishing to others");
    window.press("Delete").see("sweep was deleted");
  }

  @Test
  void durationsTakeUnitsAndNeedThem() throws Exception {
    publish("logs", 1, "a");
    ConsoleWindow window = console("topics/logs?tab=figures").press("Change");
    window.fill("For at most", "7").press("Save").see("needs a unit");
    window.fill("For at most", "7d").fill("Time to live", "47h").press("Save").see("were saved");
    TopicOptions options = broker.topics().describe("logs").options();
    assertThat(options.retention()).contains(new Retention(0, 0, Duration.ofDays(7)));
    assertThat(options.defaultTtl()).isEqualTo(Duration.ofHours(47));

    window.go("publish?topic=logs").fill("Delay", "5").press("Publish").see("needs a unit");
    window.fill("Delay", "30h").press("Publish").see("when it is due");
    window.go("delayed").see("in 1 d 5 h");
    broker.topics().delete("logs");
  }

  @Test
  void aDoubleClickDeliversOneMessage() throws Exception {
    for (String text : List.of("first", "second")) {
      broker.topic("later").publish(Message.builder(text).delay(Duration.ofHours(1)).build());
    }
    assertThat(console("delayed").see("second").changesOfDoubleClick("Deliver now", "1 message"))
        .isEqualTo(1);
    broker.topics().delete("later");
  }

  @Test
  void aDoubleClickResendsOneLetter() throws Exception {
    fail("faxes", 2, "page");
    ConsoleWindow window = console("dead-letters/faxes/workers").see("Edit a copy");
    assertThat(window.changesOfDoubleClick("Resend", "Offset 0")).isEqualTo(1);
  }

  @Test
  void aDoubleClickPublishesOnce() throws Exception {
    ConsoleWindow window = console("publish?topic=once").see("Templates");
    assertThat(window.changesOfDoubleClick("Publish", "Offset 0")).isEqualTo(1);
  }

  @Test
  void aSearchLimitsWhichDeadLettersAreDiscarded() throws Exception {
    fail("bills", 2, "apples");
    fail("bills", 3, "pears");
    ConsoleWindow window = console("dead-letters/bills/workers").see("pears");
    browser.run("document.querySelector('[aria-label=\"Select 0:4\"]').click()");
    window.see("Discard 1 selected").fill("Text in", "apples").see("2 found");
    window.press("Discard").see("2 messages").fill("Type workers", "workers").press("Discard");
    window.see("2 messages discarded").fill("Text in", "pears").see("3 found");
  }

  /** The broker reports a group without consumers only after a minute, so the page is given one. */
  @Test
  void theFindingOfAPatternGroupLeadsToItsTopicsAndItsBacklog() throws Exception {
    broker.subscribe("parcels/#", "courier").close();
    publish("parcels/1", 4, "box");
    String finding =
        """
        {code: 'group-without-consumers', severity: 'warning', title: 'Nobody is there', why: '',
         topic: 'parcels/#', group: 'courier', actions: [
          {label: 'Read them', method: 'GET', path: '/api/v1/topics/parcels%2F%23/messages?from=earliest'},
          {label: 'Delete the group', method: 'DELETE', path: '/api/v1/topics/parcels%2F%23/groups/courier'}]}
        """;
    ConsoleWindow window = console("settings").see("wal.fsync_policy");
    browser.run(
        """
        { const send = fetch;
          window.fetch = async (url, options) => url.endsWith('/explain')
            ? Response.json({checked: [], findings: [%s]}) : send(url, options); }
        """
            .formatted(finding));
    window.go("").press("Read them").see("1 topic").see("parcels/1");
    window.go("").press("Delete the group").see("backlog of 4 messages");
    publish("parcels/2", 1, "box");
    window.fill("Type courier", "courier").press("Delete").see("backlog of 5 messages");
    window.press("Delete").see("The group courier was deleted");
  }

  @Test
  void aCopyIsStoredAndADuplicateIsCalledOne() throws Exception {
    broker.topic("paid").publish(Message.builder("17 EUR").dedupId("bill-17").build());
    ConsoleWindow window = console("topics/paid").press("Publish again").see("Templates");
    window.press("Publish").see("Offset 1");
    window.press("Add a header").fill("Name of header", Message.DEDUP_ID);
    window.fill("Value of header", "bill-17").press("Publish").see("duplicate");
    assertThat(window.shows("published")).isFalse();
    assertThat(depth("paid")).isEqualTo(2);
  }

  @Test
  void aSearchGoesOnToTheOldestMessage() throws Exception {
    publish("haystack", 1, "a needle");
    for (int i = 0; i < 27; i++) {
      publish("haystack", 1_000, "hay");
    }
    ConsoleWindow window = console("topics/haystack?text=needle").see("a needle");
    window.see("1 found among all 27,001");
  }

  @Test
  void aSearchWithoutAMatchSaysSo() throws Exception {
    fail("memos", 1, "memo");
    ConsoleWindow window = console("dead-letters/memos/workers?text=zebra").see("No match");
    window.go("groups?prefix=zebra").see("Topic").see("0 groups").see("No match");
    window.go("audit?text=zebra").see("0 found").see("No match");
  }

  @Test
  void theLinkOfAPublishLeadsToItsMessage() throws Exception {
    broker.topics().create("wide", TopicOptions.defaults().withPartitions(4));
    ConsoleWindow window = console("publish?topic=wide").fill("Payload", "my own");
    window.press("Publish").see("Offset 0");
    for (int i = 0; i < 16; i++) {
      broker.topic("wide").publish(Message.builder("another").key("k" + i).build());
    }
    window.press("Offset 0").see("Who received it?");
    assertThat(browser.run("document.querySelector('.payload').innerText")).isEqualTo("my own");
  }

  @Test
  void aSpaceAroundATopicsNameIsQuestioned() throws Exception {
    ConsoleWindow window = console("publish").fill("Topic", "orders ").press("Publish");
    window.see("begins or ends with a space").checkAccess().press("Continue").see("Offset 0");
    assertThat(broker.topics().list())
        .map(one -> one.name())
        .contains("orders")
        .doesNotContain("orders ");
  }

  @Test
  void aRetainedValueThatWasReplacedIsNotCleared() throws Exception {
    Message.Builder value = Message.builder("old").retained();
    broker.topic("lamp").publish(value.createdMillis(System.currentTimeMillis() - 1_000).build());
    ConsoleWindow window = console("retained?filter=lamp").press("Clear …").see("will not get it");
    broker.topic("lamp").publish(Message.builder("newer").retained().build());
    window.press("Clear").see("Nothing was cleared").see("newer");
    window.press("Clear …").press("Clear").see("of lamp was cleared");
  }

  @Test
  void droppingASessionAsksAgainIfMoreIsQueued() throws Exception {
    try (MqttSocket away = new MqttSocket(daemon.socket())) {
      assertThat(away.connect("valve")).isTrue();
      assertThat(away.subscribe(List.of("valves/+"))).isTrue();
    }
    ConsoleWindow window = console("sessions").see("offline").press("Drop").see("0 messages");
    publish("valves/1", 2, "open");
    window.fill("Type valve", "valve").press("Drop").see("Nothing was deleted").see("2 messages");
    window.press("Drop").see("No sessions");
  }

  @Test
  void savingTheSettingsOfADeletedGroupDoesNotCreateIt() throws Exception {
    broker.subscribe("tasks", SubscribeOptions.group("crew").withFilter("key == 'eu'")).close();
    ConsoleWindow window = console("groups/tasks/crew").see("Filter\nkey == 'eu'").press("Change");
    window.fill("Ack deadline", "90").press("Save").see("needs a unit").fill("Ack deadline", "90s");
    broker.topics().deleteGroup("tasks", "crew");
    window.press("Save").see("The group no longer exists");
    assertThat(broker.topics().describe("tasks").subscriptions()).isEmpty();
  }

  @Test
  void aLowerTtlExpiresMessagesWithoutDeletingThem() throws Exception {
    publish("offers", 3, "half price");
    ConsoleWindow window = console("topics/offers?tab=figures").press("Change");
    window.fill("Time to live", "1ms").press("Save").see("This expires 3 messages");
    window.fill("Type offers", "offers").press("Save and expire").see("were saved");
    assertThat(depth("offers")).isEqualTo(3);

    broker.topics().alter("offers", TopicOptions.defaults());
    window.go("topics/offers?tab=messages").see("half price");
  }

  @Test
  void anUneditedCopyKeepsItsLineEnds() throws Exception {
    broker.topic("lines").publish(Message.builder("x\r\ny\rz").key("a\nb").build());
    ConsoleWindow window = console("topics/lines").press("Publish again").see("Templates");
    window.press("Publish").see("Offset 1");
    window.fill("Payload", "x\nedited").press("Publish").see("Offset 2");
    String copies =
        """
        fetch('../api/v1/topics/lines/messages?after=offset:1').then(answer => answer.json())
          .then(page => JSON.stringify(page.messages.map(each => [each.key, each.payload])))
        """;
    assertThat(browser.run(copies))
        .isEqualTo("[[\"a\\nb\",\"x\\r\\ny\\rz\"],[\"a\\nb\",\"x\\nedited\"]]");
  }

  @Test
  void anActionRightAfterTypingTargetsWhatTheSearchSelects() throws Exception {
    fail("fruit", 1, "apple");
    fail("fruit", 8, "pear");
    ConsoleWindow window = console("dead-letters/fruit/workers").see("Discard all");
    browser.run("fill('Text in', 'apple').then(() => press('Discard all'))");
    window.see("will be discarded").fill("Type workers", "workers").press("Discard");
    window.seeNoMore("will be discarded");
    assertThat(letters("fruit")).isEqualTo(8);

    window.fill("Text in", "").see("Discard all");
    browser.run("fill('Text in', 'plum').then(() => press('Resend all'))");
    window.see("The search has found no dead letters");
  }

  @Test
  void theDeadLettersOfADeletedTopicStayAndCannotBeResent() throws Exception {
    fail("closed", 2, "a");
    ConsoleWindow window = console("topics/closed").press("Delete").see("This deletes the topic");
    assertThat(window.shows("dead letters stay")).isTrue();
    window.fill("Type closed", "closed").press("Delete").see("closed was deleted");
    window.go("dead-letters/closed/workers").press("Resend all");
    window.see("no subscription workers reads topic closed");
    assertThat(letters("closed")).isEqualTo(2);
  }

  @Test
  void aPurgeSparesANewTopicOfTheSameName() throws Exception {
    publish("reborn", 100, "old");
    ConsoleWindow window = console("topics/reborn").press("Purge").see("100 messages");
    broker.topics().delete("reborn");
    publish("reborn", 130, "new");
    window.fill("Type reborn", "reborn").press("Purge");
    browser.run("until('an answer', () => document.querySelector('.error-text, .note') && 'yes')");
    assertThat(depth("reborn")).isEqualTo(130);
    window.see("created again");
  }

  @Test
  void aNewTopicSaysWhatItKeepsWithoutLimits() throws Exception {
    ConsoleWindow window = console("topics").press("New topic").see("Keep at most");
    assertThat(window.shows("at most seven days")).isTrue();
    assertThat(browser.run("stages()[0].innerHTML")).doesNotContain("no limit");
  }

  @Test
  void aTabGoesOnWithTheLoginOfATabThatOvertakesIt() throws Exception {
    console("settings").see("wal.fsync_policy");
    browser.clearCookies();
    String errors =
        """
        import(document.querySelector('script').src).then(async ({ app }) => {
          const send = fetch;
          let otherTab;
          window.fetch = async (url, options) => {
            const answer = await send(url, options);
            await (url.endsWith('/login') && (otherTab ??= send(url, { method: 'POST' })));
            return answer;
          };
          await app.live.lost();
          return app.notes.map(note => note.text).join();
        })
        """;
    assertThat(browser.run(errors)).isEmpty();
  }
}
