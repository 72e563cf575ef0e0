package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The dead letters and the topics of a group on a pattern, in a real browser. */
@Tag("slow")
final class ConsolePatternGroupSystemTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @Test
  void itsDeadLettersAreOneRowAndAreResentTogether(@TempDir Path folder) throws Exception {
    try (Browser browser = Browser.open(folder);
        Daemon daemon = Daemon.in(folder).start();
        BlipMQ broker = daemon.client()) {
      try (Consumer packers = broker.subscribe("crates/#", "packers")) {
        for (int crate = 0; crate < 3; crate++) {
          broker.topic("crates/" + crate).publish("apples");
          packers.reject(packers.receive(LONG).orElseThrow(), "broken");
        }
        await().atMost(LONG).until(() -> broker.admin().deadLetters("", 10).size() == 3);
      }
      browser.look(1280, 800, false);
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
}
