package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A topic without a retention can keep less than before, so the console asks first. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleRemovedRetentionSystemTest {
  @TempDir Path folder;

  @Test
  void emptyingTheLastLimitAsksFirst() throws Exception {
    try (Browser browser = Browser.open(folder);
        Daemon daemon = Daemon.in(folder).start();
        BlipMQ broker = daemon.client()) {
      browser.watch();
      browser.look(1280, 800, false);
      var retention = new Retention(100_000, 0, Duration.ZERO);
      broker.topics().create("stock", TopicOptions.defaults().withRetention(retention));
      ConsoleWindow window =
          ConsoleWindow.open(browser, daemon.port()).go("topics/stock?tab=figures");

      window.press("Change").fill("Keep at most", "0").press("Save").see("limited history");
      assertThat(broker.topics().describe("stock").options().retention()).hasValue(retention);

      window.fill("Type stock", "stock").press("Save and delete").see("were saved");
      assertThat(broker.topics().describe("stock").options().retention()).isEmpty();
      assertThat(browser.complaints()).isEmpty();
    }
  }
}
