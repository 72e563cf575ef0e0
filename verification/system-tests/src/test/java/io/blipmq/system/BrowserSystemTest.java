package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.SubscribeOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A page in a real browser: what it publishes reaches a native client, and what that one publishes
 * reaches the page, by every way that the page has.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
final class BrowserSystemTest {
  private static final Duration LONG = Duration.ofSeconds(90);

  @TempDir Path folder;

  @Test
  void aPagePublishesAndReceives() throws Exception {
    try (Browser browser = Browser.open(folder);
        Page page = Page.open();
        Daemon daemon =
            Daemon.in(folder).with("BLIPMQ_HTTP_ALLOWED_ORIGINS", page.origin()).start();
        BlipMQ broker = daemon.client();
        Consumer lines = broker.topic("from/lines").subscribe(SubscribeOptions.unnamed());
        Consumer http = broker.topic("from/http").subscribe(SubscribeOptions.unnamed());
        Consumer mqtt = broker.topic("from/mqtt").subscribe(SubscribeOptions.unnamed())) {
      browser.go(page.url(daemon.port()));
      page.expect("lines: success true");
      page.expect("events: open");
      broker.topic("to/lines").publish("hello, lines ü");
      broker.topic("to/events").publish("hello, events ü");

      assertThat(text(lines)).isEqualTo("grüße over lines");
      assertThat(text(http)).isEqualTo("grüße over http");
      page.expect("lines: hello, lines ü");
      page.expect("events: hello, events ü");
      page.expect("http: offset 0");
      if (Page.hasMqtt()) {
        page.expect("mqtt: subscribed");
        broker.topic("to/mqtt").publish("hello, mqtt ü");
        assertThat(text(mqtt)).isEqualTo("grüße over mqtt");
        page.expect("mqtt: hello, mqtt ü");
      }
      assertThat(daemon.errors()).isEmpty();
    }
    assumeTrue(Page.hasMqtt(), "MQTT was left out: run verification/scripts/clients.sh");
  }

  private static String text(Consumer consumer) throws InterruptedException {
    return consumer.receive(LONG).orElseThrow().message().text();
  }
}
