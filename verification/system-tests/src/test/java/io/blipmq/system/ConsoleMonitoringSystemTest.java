package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.GroupSettings;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.connectors.webhook.SigningKey;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The console's findings, gauges and charts, in a real browser. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleMonitoringSystemTest {
  private static final String GAUGE = "document.querySelector('.meter').className";

  @TempDir private static Path folder;

  private static Browser browser;
  private static Daemon daemon;
  private static BlipMQ broker;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.shared();
    daemon =
        Daemon.in(folder)
            .with(
                "BLIPMQ_CONNECTORS_WEBHOOKS",
                "name=crm;topic=leads;url=http://127.0.0.1/hook;secret=" + SigningKey.generate())
            .start();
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

  /** Whatever a test has done: no error, and nothing from elsewhere. */
  @AfterEach
  void nothingIsWrong() throws IOException, InterruptedException {
    assertThat(browser.complaints()).isEmpty();
    assertThat(browser.servers()).allMatch(server -> server.startsWith("127.0.0.1:"));
  }

  private static ConsoleWindow console() throws IOException, InterruptedException {
    return ConsoleWindow.open(browser, daemon.port());
  }

  @Test
  void showsAWebhookThatFailsAndLeadsToItsGroup() throws Exception {
    broker.topic("leads").publish(Message.builder("Ann").qos(QoS.AT_MOST_ONCE).build());
    console().go("connectors").see("not public").checkAccess().press("leads").see("webhook-crm");
  }

  @Test
  void aDeadWebhookAndItsDeadLettersAreOneFinding() throws Exception {
    broker.admin().alterGroup("leads", "webhook-crm", GroupSettings.unchanged().withMaxRetries(0));
    broker.topic("leads").publish("Bob");
    ConsoleWindow window = console().go("?findings=all");
    window.see("The webhook crm is not delivering").see("in $dlq/leads/webhook-crm");
    assertThat(findingsOn("crm")).isEqualTo("1");
    window.go("groups/leads/webhook-crm").see("Acknowledged").see("in $dlq/leads/webhook-crm");
    assertThat(findingsOn("")).isEqualTo("1");
    window.press("Read them").see("Bob");
    // The page may still be asking for older dead letters.
    browser.go("about:blank");
    broker.topics().delete("$dlq/leads/webhook-crm");
  }

  private static String findingsOn(String text) throws IOException, InterruptedException {
    return browser.run(
        "[...document.querySelectorAll('.finding')].filter(one => one.innerText.includes('%s')).length"
            .formatted(text));
  }

  @Test
  void anEventStreamShowsItsSubscription() throws Exception {
    broker.topic("scores").publish("1:0");
    ConsoleWindow window = console().go("topics/scores?tab=figures").see("No subscriptions");
    try (Socket stream = daemon.socket()) {
      String request =
          """
          GET /api/v1/topics/scores/messages HTTP/1.1\r
          Host: localhost\r
          Accept: text/event-stream\r
          \r
          """;
      stream.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      window.see("one consumer").go("connections");
      browser.run(
          """
          until('its subscription', () => [...document.querySelectorAll('tr')].some(row =>
              row.innerText.includes(':%d') && /\\s1\\s+Disconnect/.test(row.innerText)))
          """
              .formatted(stream.getLocalPort()));
    }
  }

  @Test
  void memoryIsFullOnlyWhenPublishersAreRefused(@TempDir Path own) throws Exception {
    try (Daemon small =
            Daemon.in(own)
                .with("BLIPMQ_WAL_ENABLED", "false")
                .with("BLIPMQ_QUEUES_MEMORY_LIMIT_BYTES", "4M")
                .start();
        BlipMQ client = small.client()) {
      client.topic("video").subscribe("archive").close();
      Message frame = Message.of(new byte[30_000]);
      while (client.stats().memoryBytes() < (4 << 20) * 0.91) {
        client.topic("video").publish(frame);
      }
      ConsoleWindow window = ConsoleWindow.open(browser, small.port()).see("Memory is short");
      window.see("of 4 MiB");
      assertThat(browser.run(GAUGE)).isEqualTo("meter warning");
      assertThat(window.shows("full")).isFalse();

      assertThatThrownBy(() -> client.topic("video").publish(Message.of(new byte[500_000])))
          .isInstanceOf(BlipException.class);
      window.see("Memory is full");
      assertThat(browser.run(GAUGE)).isEqualTo("meter error");
      assertThat(browser.run("document.querySelector('.finding').innerText")).contains("archive");
      // The page would complain of a broker that has stopped.
      browser.go("about:blank");
    }
  }

  @Test
  void anIdleAxisHasEachLabelOnce() throws Exception {
    broker.topic("idle").subscribe("nobody").close();
    console().go("settings").see("wal.fsync_policy");
    String labels =
        browser.run(
            """
            (async () => {
              const drawn = new Map();
              CanvasRenderingContext2D.prototype.fillText = function (text, x, y) {
                if (this.canvas.closest('[aria-label=Lag]') && !text.includes(':')) {
                  drawn.set(y, text);
                }
              };
              location.hash = '#/groups/idle/nobody';
              await until('the axis', () => drawn.size > 0);
              return [...drawn.values()].join();
            })()
            """);
    assertThat(labels).isEqualTo("0,1");
  }
}
