package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.TopicOptions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pattern topics, and the dead letters and topics of a group on a pattern, in a real browser. */
@Tag("slow")
final class ConsolePatternGroupSystemTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  private static Browser browser;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.shared();
    browser.watch();
  }

  @AfterAll
  static void stop() {
    browser.close();
  }

  @BeforeEach
  void leaveTheLastBroker() throws IOException, InterruptedException {
    browser.go("about:blank");
    browser.look(1280, 800, false);
    var _ = browser.complaints();
  }

  @Test
  void itsDeadLettersAreOneRowAndAreResentTogether(@TempDir Path folder) throws Exception {
    try (Daemon daemon = Daemon.in(folder).start();
        BlipMQ broker = daemon.client()) {
      try (Consumer packers = broker.subscribe("crates/#", "packers")) {
        for (int crate = 0; crate < 3; crate++) {
          broker.topic("crates/" + crate).publish("apples");
          packers.reject(packers.receive(LONG).orElseThrow(), "broken");
        }
        await().atMost(LONG).until(() -> broker.admin().deadLetters("", 10).size() == 3);
      }
      ConsoleWindow window = ConsoleWindow.open(browser, daemon.port());

      window.go("dead-letters").see("rejected 3").see("crates/#");
      assertThat(window.shows("crates/1")).isFalse();
      window.go("?findings=all").see("3 dead letters are in 3 topics").press("Read them");
      window.see("crates/1").see("3 topics").checkAccess();
      window.press("Resend all").see("3 messages").press("Resend").see("3 messages resent");
      window.go("groups/crates%2F%23/packers").see("Lag\n3").see("Topics\n3");
      window.go("groups?pattern=crates%2F%23&group=packers").see("crates/2");

      // A move beyond the end skips only what its preview has shown.
      window.go("groups/crates%2F%23/packers").press("Move …").press("To an offset");
      window.fill("Offset", "9").see("3 messages will be skipped");
      broker.topic("crates/0").publish("pears");
      window.press("Move").see("packers has been moved");
      assertThat(broker.admin().groupStats("crates/#", "packers").lag()).isOne();

      assertThat(browser.complaints()).isEmpty();
    }
  }

  @Test
  void aPatternTopicIsCreatedAndOneNameIsFoundAndFollowed(@TempDir Path folder) throws Exception {
    try (Daemon daemon = Daemon.in(folder).start();
        BlipMQ broker = daemon.client()) {
      broker.topic("orders/old").publish("early");
      broker.topics().create("orders/audit", TopicOptions.defaults());
      ConsoleWindow window = ConsoleWindow.open(browser, daemon.port()).go("topics");
      window.press("New topic").fill("Name", "orders/#").fill("For at most", "30d").press("Create");
      window.see("takes over 1 automatic topic: orders/old");
      window.see("1 declared topic alone: orders/audit").checkAccess();
      window.press("Create").see("The topic is empty");

      broker.topic("orders/4711").publish(Message.builder("two hats").retained().build());
      for (int order = 10_000; order < 10_100; order++) {
        broker
            .topic("orders/" + order)
            .publishBatch(Collections.nCopies(1_000, Message.of("x")))
            .join();
      }
      try (Traffic traffic = Traffic.start(broker, "orders/new-")) {
        window.go("topics?search=orders").see("pattern").press("orders/#").see("Name");
        window.fill("Name or pattern", "4711").see("1 message of orders/4711").see("two hats");
        window.seeNoMore("so far").see("Name\norders/4711").checkAccess();
        window.fill("Name or pattern", "orders/47").see("no message named orders/47.");

        browser.look(390, 800, false);
        window.go("retained").press("orders/4711").see("orders/#").see("1 message of orders/4711");
        window.press("Live tail").see("New messages appear").see("two hats");
        broker.topic("orders/4711").publish("<i>shipped</i>");
        broker
            .topic("orders/10000")
            .publishBatch(Collections.nCopies(1_000, Message.of("x")))
            .join();
        window.see("<i>shipped</i>").checkAccess();
        assertThat(window.shows("noise") || window.shows("this is a sample")).isFalse();
        broker.topic("orders/4711").publishBatch(Collections.nCopies(99, Message.of("y"))).join();
        window.see("Some may be missing").fill("Name or pattern", "").see("noise");
        assertThat(traffic.published()).isPositive();
      }
      window.press("Delete").see("1 retained value").see("Its groups remain");
      window.fill("Type orders/#", "orders/#").press("Delete").see("orders/# was deleted");
    }
  }

  @Test
  void theGroupsAndDeadLettersOfAPatternTopicKeepTheirNames(@TempDir Path folder) throws Exception {
    try (Daemon daemon = Daemon.in(folder).start();
        BlipMQ broker = daemon.client();
        Traffic traffic = Traffic.start(broker, "other/")) {
      broker.topics().create("orders/#", TopicOptions.defaults());
      broker.topics().create("sites/+/state", TopicOptions.defaults());
      try (Consumer billing = broker.subscribe("orders/#", "billing")) {
        for (int order = 1; order <= 3; order++) {
          broker.topic("orders/" + order).publish("invoice " + order);
          billing.reject(billing.receive(LONG).orElseThrow(), "broken");
        }
      }
      broker.subscribe("sites/a b/state", "local").close();
      broker.topic("sites/a b/state").publish("open");
      ConsoleWindow window = ConsoleWindow.open(browser, daemon.port());

      window.go("topics?search=sites").press("sites/+/state").see("sites/a b/state");
      window.fill("Name or pattern", "a/b").see("is not a name in sites/+/state");
      window.press("Figures").press("local").see("Acknowledged").see("Lag\n1");

      window.go("groups/orders%2F%23/billing").see("Dead letters\n3").see("Order by name\noff");
      window.press("Change").press("Order by name").press("Save").see("Order by name\non");

      window.go("topics?search=$dlq/").press("$dlq/orders/#/billing").see("$dlq/orders/2/billing");
      window.go("dead-letters").see("rejected 3").press("billing").see("Resend all").see("1 topic");
      browser.run("document.querySelector('td a').click()");
      window.see("invoice 1").see("orders/2").checkAccess();
      window.press("Edit a copy");
      assertThat(window.value("Topic")).isEqualTo("orders/3");
      browser.run("history.back()");
      browser.run("field('Select 0:1').then(box => box.click())");
      window.press("Resend 1 selected").see("receive 1 message").press("Resend");
      window.see("1 message resent");
      try (Consumer billing = broker.subscribe("orders/#", "billing")) {
        assertThat(billing.receive(LONG).orElseThrow().topic()).isEqualTo("orders/2");
      }
      window.press("Discard all").see("2 messages").fill("Type billing", "billing");
      window.press("Discard").see("2 messages discarded").see("No dead letters");
      assertThat(traffic.published()).isPositive();
    }
  }
}
