package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Topic;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The example LivePage in a real browser. Leaves a picture in target/live-page.png. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class LivePageSystemTest {
  @TempDir private Path folder;

  @Test
  void showsOnlyTheChosenRegionAndRoom() throws Exception {
    try (Browser browser = Browser.open(folder);
        Daemon daemon = Daemon.in(folder).with("BLIPMQ_HTTP_ALLOWED_ORIGINS", "*").start();
        BlipMQ broker = daemon.client();
        Running example = example(daemon)) {
      Topic support = broker.topic("live/chat/support");
      support.publish("My order is late");
      broker.publish("live/chat/general", "Who deploys today?");
      browser.watch();
      browser.look(1000, 500, false);
      browser.go(example.line("open ").substring("open ".length()));
      assertThat(see(browser, "eu-web", "eu-db", "Who deploys")).doesNotContain("us-", "My order");

      browser.run("text.value = 'I do, <b>now</b>'; say.requestSubmit()");
      see(browser, "I do, <b>now</b>");
      Files.write(Path.of("target/live-page.png"), browser.picture());

      browser.run("region.value = 'us'; region.dispatchEvent(new Event('change'))");
      browser.run("room.value = 'support'; room.dispatchEvent(new Event('change'))");
      support.publish("It ships today");
      assertThat(see(browser, "us-web", "us-db", "My order", "It ships"))
          .doesNotContain("eu-", "Who deploys", "I do");
      assertThat(browser.complaints()).isEmpty();
    }
  }

  private Running example(Daemon daemon) throws IOException {
    return Running.of(
        folder,
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-XX:TieredStopAtLevel=1",
        "-cp",
        System.getProperty("java.class.path"),
        "LivePage",
        "blip://127.0.0.1:" + daemon.port(),
        "0");
  }

  /** Waits until the page shows those texts; returns all that it shows. */
  private static String see(Browser browser, String... texts) {
    return Awaitility.await()
        .atMost(Duration.ofSeconds(60))
        .until(
            () -> browser.run("document.body?.innerText"),
            shown -> Stream.of(texts).allMatch(shown::contains));
  }
}
