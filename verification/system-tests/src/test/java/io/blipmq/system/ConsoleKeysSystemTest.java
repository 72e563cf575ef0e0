package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the console shows and permits to whom. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleKeysSystemTest {
  private static final String CONFIG =
      """
      [server]
      port = 0
      [metrics]
      port = 0
      [auth]
      allowed_api_keys = ["s3cret-all"]
      [[auth.key]]
      name = "reader"
      key = "s3cret-reader"
      subscribe = ["orders"]

      [[auth.key]]
      name = "watcher"
      key = "s3cret-watcher"
      watch = true
      """;

  @TempDir private static Path folder;

  private static Browser browser;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.open(folder);
    browser.look(1280, 800, false);
  }

  @AfterAll
  static void stop() {
    browser.close();
  }

  private static Daemon daemon(String name, String config) throws IOException {
    Path own = Files.createDirectory(folder.resolve(name));
    Path file = Files.writeString(own.resolve("blipmq.toml"), config);
    return Daemon.in(own).withConfig(file).start();
  }

  @Test
  void asksForAKeyAndHonoursIt() throws Exception {
    try (Daemon daemon = daemon("keys", CONFIG)) {
      ConsoleWindow window = ConsoleWindow.open(browser, daemon.port());
      window
          .see("API key")
          .checkAccess()
          .fill("API key", "wrong")
          .press("Log in")
          .see("This key is not valid")
          .fill("API key", "s3cret-all")
          .press("Log in")
          .see("Messages per second")
          .go("publish")
          .fill("Topic", "orders")
          .fill("Payload", "two hats")
          .press("Publish")
          .see("Offset 0")
          .go("keys")
          .see("reader")
          .checkAccess()
          .press("New key")
          .fill("Name", "sensor")
          .fill("May publish to", "sensors/#")
          .press("Create")
          .see("blipmq_")
          .press("Copy and close")
          .press("Revoke")
          .fill("Type sensor", "sensor")
          .press("Revoke")
          .see("sensor was revoked")
          .press("Log out")
          .fill("API key", "s3cret-reader")
          .press("Log in")
          .see("may not manage the broker")
          .checkAccess()
          .fill("Topic", "orders")
          .press("Show messages")
          .see("two hats");
      assertThat(window.shows("Purge")).isFalse();

      window
          .go("topics/orders")
          .press("Log out")
          .fill("API key", "s3cret-watcher")
          .press("Log in")
          .see("Largest lag");
      assertThat(window.shows("Purge") || window.shows("Keys")).isFalse();
    }
  }

  @Test
  void changesNothingAndHidesPayloadsWhereThatIsConfigured() throws Exception {
    String config =
        """
        [server]
        port = 0
        [metrics]
        port = 0
        [console]
        read_only = true
        payloads = false
        """;
    try (Daemon daemon = daemon("read-only", config)) {
      daemon.client().topic("orders").publish("two hats");
      ConsoleWindow window =
          ConsoleWindow.open(browser, daemon.port())
              .see("read only")
              .go("topics/orders?tab=messages")
              .see("Payloads are hidden in this console");
      assertThat(window.shows("Purge") || window.shows("two hats")).isFalse();

      window.go("").see("No problems found");
      daemon.kill();
      window.see("The broker is not responding").see("Offline").seeNoMore("No problems found");
    }
  }
}
