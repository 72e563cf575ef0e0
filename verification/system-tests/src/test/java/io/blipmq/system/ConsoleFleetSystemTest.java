package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Message;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console with many similar topics and groups on patterns, in a real browser. */
@Tag("slow")
final class ConsoleFleetSystemTest {
  private static final String SENSOR = "factory/north-hall/assembly-line/station/sensor-";

  @TempDir private static Path folder;

  private static Browser browser;
  private static Daemon daemon;
  private static BlipMQ broker;

  private ConsoleWindow window;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.shared();
    daemon = Daemon.in(folder).start();
    broker = daemon.client();
    for (int number = 4700; number < 4712; number++) {
      broker.topic(SENSOR + number).publish(Message.builder("21.5").retained().build());
    }
    broker.topic("office").publish(Message.builder("19").retained().build());
    broker.subscribe("office", "heating").close();
    broker.subscribe("planned/+", "waiting").close();
    try (Consumer recorder = broker.subscribe("factory/#", "recorder")) {
      for (int count = 0; count < 2; count++) {
        recorder.reject(recorder.receive(Duration.ofMinutes(1)).orElseThrow(), "not calibrated");
      }
    }
    browser.watch();
  }

  @AfterAll
  static void stop() {
    browser.close();
    broker.close();
    daemon.close();
  }

  @BeforeEach
  void open() throws IOException, InterruptedException {
    browser.look(1280, 800, false);
    window = ConsoleWindow.open(browser, daemon.port());
  }

  @AfterEach
  void nothingIsWrong() throws IOException, InterruptedException {
    assertThat(browser.complaints()).isEmpty();
  }

  @Test
  void aGroupOnAPatternIsOneGroupWithItsTotals() throws Exception {
    // The overview names the group, too.
    window.see("Furthest behind").go("groups").seeNoMore("Furthest behind").see("recorder");
    assertThat(browser.run("document.querySelector('main .filters [role=status]').innerText"))
        .isEqualTo("3 groups");
    window.fill("Topic prefix", SENSOR + 4711).see("1 group").press("recorder");
    window.see("Lag\n10").see("Dead letters\n2").see("not calibrated").checkAccess();
    window.press("Delete").see("backlog of 10 messages").see("12 topics");
  }

  @Test
  void totalsArePagedByPattern() throws Exception {
    String page =
        """
        fetch('../api/v1/groups?totals=true&limit=2&after=%s').then(answer => answer.json())
            .then(page => page.groups.map(one => `${one.group} ${one.topics}`) + ' ' + page.next)
        """;
    assertThat(browser.run(page.formatted(""))).isEqualTo("recorder 12,heating 1 office/heating");
    assertThat(browser.run(page.formatted("office/heating"))).isEqualTo("waiting 0 undefined");
  }

  @Test
  void aLinkWithOneOfItsTopicsLeadsToTheWholeGroup() throws Exception {
    window.go("groups/" + SENSOR.replace("/", "%2F") + "4711/recorder").see("Lag\n10");
  }

  @Test
  void searchesIgnoreCaseAndTakePatterns() throws Exception {
    window.go("topics?search=Sensor-4711").see("1 topic").see(SENSOR + 4711);
    window.go("topics?search=factory/%23").see("12 topics");
    window.go("topics?search=factory%23").see("No match");
    window.go("retained?filter=Sensor-471").see("2 messages");
    assertThat(window.shows("Clear all")).isFalse();
    window.go("retained?filter=factory/%23").see("12 messages");
    window.press("Clear all that match").see("12 retained messages");
  }

  @Test
  void aPhoneShowsTheEndsOfNames() throws Exception {
    browser.look(390, 800, false);
    String endIsVisible =
        """
        until('the name', () => document.querySelector('td a[href$="4700"]')).then(link => {
          const text = new Range();
          text.selectNodeContents(link);
          return text.getBoundingClientRect().right <= link.closest('td').getBoundingClientRect().right;
        })
        """;
    window.go("topics").see("13 topics");
    assertThat(browser.run(endIsVisible)).isEqualTo("true");
    window.go("retained").see("13 messages");
    assertThat(browser.run(endIsVisible)).isEqualTo("true");
  }
}
