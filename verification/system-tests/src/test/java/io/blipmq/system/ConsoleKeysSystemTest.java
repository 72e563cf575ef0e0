package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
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

      [[auth.key]]
      name = "operator"
      key = "s3cret-operator"
      publish = ["#"]
      subscribe = ["#"]
      manage = true
      """;

  private static final String DEVICES =
      """
      [[auth.key]]
      name = "fleet"
      key = "s3cret-fleet"

      [[auth.key]]
      name = "rogue"
      key = "s3cret-rogue"
      """;

  @TempDir private static Path folder;

  private static Browser browser;
  private static Daemon locked;
  private static BlipMQ client;
  private static Traffic traffic;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.shared();
    browser.permitClipboard();
    browser.watch();
    locked = daemon("keys", CONFIG);
    client = connect(locked);
    traffic = Traffic.on(client, "traffic");
  }

  private static BlipMQ connect(Daemon daemon) {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + daemon.port()).withApiKey("s3cret-all"));
  }

  @AfterEach
  void theTrafficStillRuns() {
    traffic.awaitMore(0);
  }

  /** Each test begins without a login. */
  @BeforeEach
  void logOut() throws IOException, InterruptedException {
    browser.look(1280, 800, false);
    browser.go("about:blank");
    browser.clearCookies();
  }

  @AfterAll
  static void stop() {
    browser.close();
    traffic.close();
    client.close();
    locked.close();
  }

  private static Daemon daemon(String name, String config) throws IOException {
    Path own = Files.createDirectory(folder.resolve(name));
    Path file = Files.writeString(own.resolve("blipmq.toml"), config);
    return Daemon.in(own).withConfig(file).start();
  }

  @Test
  void asksForAKeyAndHonoursIt() throws Exception {
    ConsoleWindow window = ConsoleWindow.open(browser, locked.port());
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

  private static ConsoleWindow logIn(int port, String key)
      throws IOException, InterruptedException {
    return ConsoleWindow.open(browser, port)
        .fill("API key", key)
        .press("Log in")
        .see("This broker");
  }

  /** Replaces the browser's login, as another tab does while this one is suspended. */
  private static void replaceLogin(String key) throws IOException, InterruptedException {
    browser.run(
        "fetch('login', { method: 'POST', headers: { Authorization: 'Bearer %s' } }).then(() => '')"
            .formatted(key));
  }

  @Test
  void aLogoutDuringACutIsCompletedLater() throws Exception {
    try (PoorLink link = new PoorLink(locked.port())) {
      ConsoleWindow window = logIn(link.port(), "s3cret-all");
      link.goDown();
      window.press("Log out").see("has not confirmed the logout");
      assertThat(window.shows("This broker")).isFalse();

      // The logout also outlasts its tab.
      browser.go("about:blank");
      link.heal();
      ConsoleWindow.open(browser, link.port()).see("One of the keys").seeNoMore("not confirmed");
      assertThat(browser.run("fetch('../api/v1/stats').then(answer => answer.status)"))
          .isEqualTo("401");
    }
  }

  @Test
  void theEndOfALoginLeadsToTheFormAndBack() throws Exception {
    var _ = browser.complaints();
    ConsoleWindow window = logIn(locked.port(), "s3cret-all");
    window.go("publish?topic=receipts").see("Templates").press("Publish").see("Offset 0");
    window.go("topics/receipts?tab=figures").see("No subscriptions");
    window.press("Purge").see("1 message");

    // The broker forgets the login, as after twelve hours; BrowserSessionsTest moves the clock.
    browser.run(
        """
        fetch('login').then(answer => answer.json())
          .then(({ token }) => fetch('logout', { method: 'POST', headers: { 'X-CSRF-Token': token } }))
          .then(() => '')
        """);
    window.see("Your login has ended").fill("API key", "s3cret-all").press("Log in");
    window.see("Messages\n1");
    assertThat(browser.complaints())
        .allMatch(one -> one.matches(".*\"source\":\"(network|security)\".*"));
  }

  @Test
  void theWarningOfAnUnansweredActionOutlastsTheLogin() throws Exception {
    try (PoorLink link = new PoorLink(locked.port())) {
      ConsoleWindow window =
          logIn(link.port(), "s3cret-all").go("topics").see("traffic").press("New topic");
      link.goDown();
      window.fill("Name", "unsure").press("Create").see("may or may not have been done");
      browser.clearCookies();
      link.heal();
      assertThat(window.see("Your login has ended").shows("may or may not have been done"))
          .isTrue();
    }
  }

  @Test
  void tabsShareTheirLogin() throws Exception {
    ConsoleWindow window = ConsoleWindow.open(browser, locked.port()).see("One of the keys");
    browser.inAnotherTab(() -> logIn(locked.port(), "s3cret-all"));
    window.see("This broker");
  }

  @Test
  void aTabThatHasMissedANewLoginStillWorks() throws Exception {
    ConsoleWindow window = logIn(locked.port(), "s3cret-all").go("publish?topic=tabs");
    window.see("Templates");
    replaceLogin("s3cret-all");
    window.press("Publish").see("Offset 0");

    // An action is not repeated in another key's name.
    replaceLogin("s3cret-operator");
    window.press("Publish").see("Nothing was changed").see("operator · Log out");
    window.press("Publish").see("Offset 1");
  }

  @Test
  void aDialogThatAnotherKeysLoginClosesSaysThatNothingWasDone() throws Exception {
    ConsoleWindow window = logIn(locked.port(), "s3cret-all").go("topics").press("New topic");
    replaceLogin("s3cret-operator");
    window.fill("Name", "refused").press("Create").see("Not confirmed").see("in as operator");
    assertThat(client.topics().list()).noneMatch(topic -> topic.name().equals("refused"));
  }

  @Test
  void aDialogIsClosedBeforeThePageWorksWithAnotherKey() throws Exception {
    logIn(locked.port(), "s3cret-all").go("topics").press("New topic").see("Partitions");
    replaceLogin("s3cret-operator");
    String openAtFirstRequest =
        """
        new Promise(answer => {
          const send = fetch;
          window.fetch = (url, options) => {
            if (url.endsWith('/broker')) {
              answer(document.querySelectorAll('dialog[open]').length);
            }
            return send(url, options);
          };
          new BroadcastChannel('blipmq-login').postMessage('');
        })
        """;
    assertThat(browser.run(openAtFirstRequest)).isEqualTo("0");
  }

  @Test
  void anAnswerOnAccessEndsWithItsQuestion() throws Exception {
    ConsoleWindow window = logIn(locked.port(), "s3cret-all").go("keys").press("Check access");
    window.fill("Topic", "orders").press("Ask").seeNoMore("Enter a topic");
    window.fill("Topic", "salaries").see("Enter a topic").press("Ask").seeNoMore("Enter a topic");
    window.fill("Action", "subscribe").see("Enter a topic");
  }

  @Test
  void aKeyIsToldWhichPermissionItLacks() throws Exception {
    ConsoleWindow window = logIn(locked.port(), "s3cret-operator");
    window.go("audit").see("needs $SYS/#").checkAccess();
    window.go("dead-letters/orders/billing").see("needs $dlq/#");
    window.go("topics/$SYS%2Faudit?tab=live").see("needs $SYS/#");
  }

  @Test
  void aNewKeyHasGroupsAndItsSecretOutlastsEscape() throws Exception {
    String patterns = "factory/north-hall/assembly-line/+/temperature ".repeat(4);
    ConsoleWindow window = logIn(locked.port(), "s3cret-all").go("keys").press("New key");
    window.fill("Name", "plant").fill("May publish to", patterns).fill("May read", patterns);
    window.fill("May use the groups", "line-*").press("Create").see("blipmq_");
    browser.escape();
    browser.escape();
    // Nor does a new login with the same key close it.
    replaceLogin("s3cret-all");
    browser.run("import(document.querySelector('script').src).then(({ app }) => app.live.lost())");
    assertThat(browser.run("document.querySelector('dialog[open]')?.innerText"))
        .contains("blipmq_");
    window.press("Copy and close").seeNoMore("blipmq_").see("line-*").checkButtonsInReach();
    assertThat(browser.run("navigator.clipboard.readText()")).startsWith("blipmq_");

    browser.look(390, 800, false);
    window.checkButtonsInReach().press("Revoke").fill("Type plant", "plant").press("Revoke");
    window.see("plant was revoked");
  }

  @Test
  void aNewKeyHasItsLimits() throws Exception {
    ConsoleWindow window = logIn(locked.port(), "s3cret-all").go("keys").press("New key");
    window.fill("Name", "meter").fill("Messages per second", "50").fill("Connections", "2");
    window.fill("Bytes per second", "2048").press("Name the key").checkAccess();
    window.press("Create").press("Copy and close").see("limited").checkButtonsInReach();

    String stored =
        """
        fetch('../api/v1/keys').then(answer => answer.json())
            .then(page => page.keys.find(key => key.name === 'meter'))
            .then(key => [key.max_bytes_per_second, key.max_connections, key.add_sender].join())
        """;
    assertThat(browser.run(stored)).isEqualTo("2048,2,true");
    window.press("Revoke").fill("Type meter", "meter").press("Revoke").see("meter was revoked");
  }

  @Test
  void oneOfThousandsOfDevicesIsFoundBannedAndReadmitted() throws Exception {
    List<MqttSocket> devices = new ArrayList<>();
    try (Daemon daemon = daemon("devices", CONFIG + DEVICES);
        BlipMQ broker = connect(daemon);
        Traffic readings = Traffic.start(broker, "readings/")) {
      // Sessions that begin together share their syncs.
      try (var connecting = Executors.newFixedThreadPool(32)) {
        for (int number = 0; number < 3_000; number++) {
          MqttSocket device = new MqttSocket(daemon.socket());
          devices.add(device);
          String id = "pump-" + number;
          String key = number == 2_717 ? "s3cret-rogue" : "s3cret-fleet";
          var _ = connecting.submit(() -> device.connect(id, key));
        }
      }
      ConsoleWindow window = logIn(daemon.port(), "s3cret-all").go("connections").see("loaded");
      window.fill("Client ID or login", "pump-2718").see("1 connection").see("pump-2718");
      window.press("Ban").see("Ban fleet").see("has 2,999 connections").press("Cancel");

      browser.look(390, 800, false);
      window.fill("Client ID or login", "PUMP-2717").see("pump-2717").checkButtonsInReach();
      window.press("Ban").see("has 1 connection now").fill("Reason", "<b>floods</b>");
      window.checkAccess().press("Ban").see("rogue was banned").see("0 connections");
      assertThat(isAdmitted(daemon, "s3cret-rogue")).isFalse();
      assertThat(isAdmitted(daemon, "s3cret-fleet")).isTrue();

      window.go("bans").see("1 ban").checkButtonsInReach().checkAccess();
      window.press("Readmit …").see("<b>floods</b>").press("Readmit").see("No bans");
      assertThat(isAdmitted(daemon, "s3cret-rogue")).isTrue();

      window.press("New ban").fill("Login", "reader").fill("Duration", "3600000");
      window.see("has 0 connections").press("Ban").see("in 59 min");
      window.go("sessions").fill("Client ID or login", "pump-299").see("11 sessions");
      browser.look(1280, 800, false);
      window.see("Login").see("fleet");
      assertThat(readings.published()).isPositive();
    } finally {
      for (MqttSocket device : devices) {
        device.close();
      }
    }
  }

  private static boolean isAdmitted(Daemon daemon, String key) throws IOException {
    try (MqttSocket device = new MqttSocket(daemon.socket())) {
      return device.connect("probe-" + key, key);
    }
  }
}
