package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import io.blipmq.api.Schedule;
import io.blipmq.api.SubscribeOptions;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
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
 * The console and the metrics of a restarted broker with 50 findings. With {@code
 * -Dblipmq.pictures=FOLDER}, it saves what the browser shows.
 */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleIncidentSystemTest {
  private static final @Nullable String PICTURES = System.getProperty("blipmq.pictures");
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int PAUSED_GROUPS = 48;

  /** Lists the tags that their table cell cuts off. */
  private static final String CUT_TAGS =
      """
      [...document.querySelectorAll('td .tag')].filter(tag => tag.checkVisibility()
          && tag.getBoundingClientRect().right > tag.closest('td').getBoundingClientRect().right)
        .map(tag => tag.innerText).join()\
      """;

  @TempDir private static Path folder;

  private static Browser browser;
  private static Daemon daemon;
  private static BlipMQ broker;

  @BeforeAll
  static void start() throws Exception {
    browser = Browser.shared();
    try (Daemon first = Daemon.in(folder).start();
        BlipMQ before = first.client();
        Consumer mailer = before.topic("mail").subscribe("mailer")) {
      for (String address : new String[] {"ada@example.invalid", "bob@example.invalid"}) {
        before.topic("mail").publish(address);
        mailer.reject(mailer.receive(LONG).orElseThrow(), "550 no such mailbox: " + address);
      }
      Awaitility.await()
          .until(() ->
              before.admin().deadLetters("", 1).size() == 1
                  && before.admin().deadLetters("", 1).getFirst().count() == 2);
    }
    daemon = Daemon.in(folder).start();
    broker = daemon.client();
    for (int i = 0; i < PAUSED_GROUPS; i++) {
      broker.topic("shop/orders/" + i).subscribe("warehouse-notifications-europe-" + i).close();
      broker.admin().pause("shop/orders/" + i, "warehouse-notifications-europe-" + i);
      broker.topic("shop/orders/" + i).publish("order");
    }
    broker.topic("exports").publish("first");
    broker.topic("exports").publish("second");
    // It never acknowledges, and is closed with its client.
    SubscribeOptions hanging =
        SubscribeOptions.group("monthly-report-exporters")
            .withAckDeadline(Duration.ofMillis(100))
            .withMaxRetries(1_000);
    assertThat(broker.topic("exports").subscribe(hanging).receive(LONG)).isPresent();
    redis("RPUSH jobs a b c d e", "LPOP jobs", "LPOP jobs", "QUIT");
    browser.watch();
  }

  private static void redis(String... commands) throws IOException {
    StringBuilder frames = new StringBuilder();
    for (String command : commands) {
      String[] words = command.split(" ", -1);
      frames.append('*').append(words.length).append("\r\n");
      for (String word : words) {
        frames.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
      }
    }
    try (Socket socket = daemon.socket()) {
      socket.getOutputStream().write(frames.toString().getBytes(StandardCharsets.US_ASCII));
      assertThat(socket.getInputStream()).asString(StandardCharsets.US_ASCII).endsWith("+OK\r\n");
    }
  }

  @AfterAll
  static void stop() {
    browser.close();
    broker.close();
    daemon.close();
  }

  @AfterEach
  void thePageHasNoErrors() throws Exception {
    assertThat(browser.complaints()).isEmpty();
  }

  private static ConsoleWindow console(int width) throws Exception {
    browser.look(width, 800, false);
    return ConsoleWindow.open(browser, daemon.port());
  }

  /** Returns the visible cells of the row that contains a text. */
  private static String row(String text) throws Exception {
    return browser.run(
        "[...document.querySelectorAll('tr')].find(row => row.innerText.includes('%s')).innerText"
                .formatted(text)
            + ".replace(/\\s+/g, ' ').trim()");
  }

  private static int findingsShown() throws Exception {
    return Integer.parseInt(browser.run("document.querySelectorAll('.finding').length"));
  }

  private static void checkLayout(ConsoleWindow window, String name, int width) throws Exception {
    if (PICTURES != null) {
      Path into = Files.createDirectories(Path.of(PICTURES));
      Files.write(into.resolve(name + "-" + width + ".png"), window.picture());
    }
    assertThat(browser.run(CUT_TAGS)).as("cut-off tags of %s", name).isEmpty();
    assertThat(browser.run("document.documentElement.scrollWidth <= innerWidth"))
        .as("%s fits the width", name)
        .isEqualTo("true");
    assertThat(browser.run("document.documentElement.scrollHeight <= document.body.offsetHeight"))
        .as("nothing blank follows %s", name)
        .isEqualTo("true");
  }

  @ParameterizedTest
  @ValueSource(ints = {1280, 390})
  void everyScreenFitsItsWindow(int width) throws Exception {
    ConsoleWindow window = console(width).see("problems need attention").see("is stuck");
    checkLayout(window, "overview", width);
    assertThat(findingsShown()).isEqualTo(3);
    window.press("Show ").see("Show fewer findings");
    assertThat(findingsShown()).isGreaterThanOrEqualTo(50);
    checkLayout(window, "findings", width);
    checkLayout(window.go("groups").see("stuck"), "groups", width);
    checkLayout(window.go("topics").see("Redis list"), "topics", width);
    checkLayout(window.go("dead-letters/mail/mailer").see("mailbox: ada"), "letters", width);
  }

  @Test
  void topicsShowTheLengthOfListsAndLeaveOutDeadLetters() throws Exception {
    ConsoleWindow window = console(1280).go("topics").see("Redis list");

    // The columns are in, out, lag, delayed and messages.
    assertThat(row("jobs")).matches("jobs Redis list \\S+ \\S+ 3 0 3 .*");
    assertThat(window.shows("$dlq/")).isFalse();
    window.fill("Part of a name", "$").see("$dlq/mail/mailer");
    window.go("topics/jobs?tab=figures").see("Redis list length\n3");
  }

  @Test
  void findsATopicByAnyPartOfItsName() throws Exception {
    ConsoleWindow window = console(1280).go("topics").see("Redis list");

    window.fill("Part of a name", "ders/47").seeNoMore("Redis list").see("shop/orders/47");
    assertThat(browser.run("document.querySelectorAll('td a').length")).isEqualTo("1");
    window.press("Go to").fill("Topic, group or screen", "ders/31").see("shop/orders/31");
  }

  @Test
  void aPhoneShowsARetainedValueAndItsTopic() throws Exception {
    try (MqttSocket sensor = new MqttSocket(daemon.socket())) {
      assertThat(sensor.connect("sensor")).isTrue();
      sensor.publishRetained("site/hall-b/sensor-4711/state", "{\"celsius\":21.5,\"on\":true}");
    }

    checkLayout(console(390).go("retained").see("celsius"), "retained", 390);
    String cutOff =
        "[...document.querySelectorAll('td, td *')]"
            + ".filter(one => one.scrollWidth > one.clientWidth).map(one => one.innerText).join()";
    assertThat(browser.run(cutOff)).isEmpty();
  }

  @Test
  void onAPhoneTheActionsOfRowsAreInReach() throws Exception {
    String topic = "shop/orders/0";
    broker.topic(topic).publish(Message.builder("later").delay(Duration.ofDays(400)).build());
    Schedule yearly = Schedule.of("yearly-stocktaking", "0 3 1 1 *", topic, Message.of("count"));
    broker.admin().schedules().declare(yearly);

    ConsoleWindow window = console(390);
    checkLayout(window.go("schedules").see("Run now").checkButtonsInReach(), "schedules", 390);
    checkLayout(window.go("delayed").see("Deliver now").checkButtonsInReach(), "delayed", 390);
    checkLayout(window.go("connections").see("Disconnect").checkButtonsInReach(), "peers", 390);
  }

  @Test
  void deadLettersFromBeforeTheRestartAreCounted() throws Exception {
    ConsoleWindow window = console(1280).go("groups?prefix=mail").see("mailer");

    // The columns are lag, consumers and dead letters.
    assertThat(row("mailer")).startsWith("mailer mail 0 0 2 ");
    window.press("mailer").see("Dead letters\n2");
    try (var metrics =
        URI.create("http://127.0.0.1:" + daemon.httpPort() + "/metrics").toURL().openStream()) {
      assertThat(metrics)
          .asString(StandardCharsets.UTF_8)
          .contains("blipmq_subscription_dead_letters{topic=\"mail\",subscription=\"mailer\"} 2\n");
    }
  }

  @Test
  void onAPhoneATopicsControlsTakeLessThanAThirdOfTheScreen() throws Exception {
    checkLayout(console(390).go("topics/shop%2Forders%2F7").see("Offset"), "topic", 390);

    String top = browser.run("document.querySelector('.beside').getBoundingClientRect().top");
    assertThat(Double.parseDouble(top)).isLessThan(800 / 3.0);
  }

  @Test
  void onAPhoneTheStatusOfASearchDoesNotMoveTheMessages() throws Exception {
    String top = "document.querySelector('.beside').getBoundingClientRect().top";
    ConsoleWindow window = console(390).go("topics/shop%2Forders%2F7").see("Offset 0");
    String before = browser.run(top);

    checkLayout(window.fill("Text in the payload", "order").see("1 found among"), "search", 390);
    assertThat(browser.run(top)).isEqualTo(before);
  }

  @Test
  void aGroupsPageShowsItsFilterAndWhatItHasSkipped() throws Exception {
    var options = SubscribeOptions.group("pager").withFilter("key == 'critical'");
    try (Consumer pager = broker.topic("alerts").subscribe(options)) {
      for (String key : new String[] {"Critical", "minor", "critical"}) {
        broker.topic("alerts").publish(Message.builder("alert").key(key).build());
      }
      pager.ack(pager.receive(LONG).orElseThrow());

      ConsoleWindow window =
          console(1280).go("groups/alerts/pager").see("Since the broker started");
      checkLayout(window.see("filtered out 2 messages").see("key == 'critical'"), "filter", 1280);
    }
  }
}
