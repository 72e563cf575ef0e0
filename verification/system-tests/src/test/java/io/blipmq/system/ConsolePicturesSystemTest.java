package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.connectors.webhook.SigningKey;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Opens each screen of the console with a busy broker behind it. For {@code
 * verification/scripts/screenshots.sh} it also saves pictures, in the folder {@code
 * -Dblipmq.pictures}.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsolePicturesSystemTest {
  private static final @Nullable String PICTURES = System.getProperty("blipmq.pictures");

  /** How long the broker is busy before the pictures are taken: charts need some time. */
  private static final int SECONDS = Integer.getInteger("blipmq.pictures.after", 0);

  @TempDir Path folder;

  /**
   * A screen.
   *
   * @param text what it shows once its data is there
   * @param variants whether there are pictures of it in the dark and on a narrow screen, too
   */
  private record Screen(String name, String address, String text, boolean variants) {}

  /** Nothing is published to its topic. */
  private static final String WEBHOOK =
      "name=crm;topic=leads/#;url=https://crm.example/hook;secret=" + SigningKey.generate();

  private static final List<Screen> SCREENS =
      List.of(
          new Screen("topics", "topics", "orders/created", false),
          new Screen("tree", "topics?view=tree", "home", false),
          new Screen("messages", "topics/orders%2Fcreated?tab=messages", "customer-", true),
          new Screen("tail", "topics/orders%2Fcreated?tab=live", "not shown", false),
          new Screen("publish", "publish?topic=orders%2Fcreated", "Payload", false),
          new Screen("groups", "groups", "analytics", true),
          new Screen("group", "groups/orders%2Fcreated/analytics", "Acknowledged", false),
          new Screen("dead-letters", "dead-letters", "shipping", false),
          new Screen("letters", "dead-letters/orders%2Fcreated/shipping", "rejected", false),
          new Screen("delayed", "delayed", "Deliver now", false),
          new Screen("retained", "retained", "home/bath/mode", false),
          new Screen("connections", "connections", "native", false),
          new Screen("sessions", "sessions", "thermostat-hall", false),
          new Screen("connectors", "connectors", "crm.example", false),
          new Screen("keys", "keys", "No API keys", false),
          new Screen("journal", "journal", ".wal", false),
          new Screen("settings", "settings", "wal.fsync_policy", false),
          new Screen("audit", "audit", "topic.created", false),
          new Screen("topic", "topics/orders%2Fcreated?tab=figures", "Partitions", true),
          new Screen("overview", "", "Furthest behind", true));

  @Test
  void showsEachScreen() throws Exception {
    try (Browser browser = Browser.shared();
        Daemon daemon = Daemon.in(folder).with("BLIPMQ_CONNECTORS_WEBHOOKS", WEBHOOK).start();
        BusyShop shop = BusyShop.open(daemon)) {
      browser.watch();
      ConsoleWindow window = ConsoleWindow.open(browser, daemon.port()).see("Messages per second");
      window.stay(SECONDS);
      shop.awaitDeadLetters();
      for (Screen screen : SCREENS) {
        browser.look(1280, 800, false);
        window.go(screen.address()).see(screen.text());
        if (PICTURES != null) {
          savePictures(screen, browser, window, Files.createDirectories(Path.of(PICTURES)));
        }
      }
      shop.expectBusy();
      assertThat(browser.complaints()).isEmpty();
    }
  }

  @Test
  void showsAHealthyBroker() throws Exception {
    try (Browser browser = Browser.shared();
        Daemon daemon = Daemon.in(folder).start();
        BusyShop shop = BusyShop.healthy(daemon)) {
      browser.watch();
      browser.look(1280, 800, false);
      ConsoleWindow window = ConsoleWindow.open(browser, daemon.port()).see("No problems found.");
      if (PICTURES != null) {
        window.stay(SECONDS);
        Path into = Files.createDirectories(Path.of(PICTURES));
        Files.write(into.resolve("healthy.png"), window.picture());
      }
      shop.expectBusy();
      assertThat(browser.complaints()).isEmpty();
    }
  }

  private static void savePictures(Screen screen, Browser browser, ConsoleWindow window, Path into)
      throws Exception {
    Files.write(into.resolve(screen.name() + ".png"), window.picture());
    if (screen.variants()) {
      browser.look(1280, 800, true);
      Files.write(into.resolve(screen.name() + "-dark.png"), window.picture());
      browser.look(390, 844, false);
      Files.write(into.resolve(screen.name() + "-narrow.png"), window.picture());
    }
  }
}
