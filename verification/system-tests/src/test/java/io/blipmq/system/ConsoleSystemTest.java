package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Job;
import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.api.Schedule;
import io.blipmq.api.Schedules;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** The console in a real browser, against a real broker: each screen, each action. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("slow")
final class ConsoleSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);

  @TempDir private static Path folder;

  private static Browser browser;
  private static Daemon daemon;
  private static BlipMQ broker;

  @BeforeAll
  static void start() throws IOException, InterruptedException {
    browser = Browser.shared();
    daemon = Daemon.in(folder).start();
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
  void publishesAndClearsARetainedValue() throws Exception {
    ConsoleWindow window = console().go("publish?topic=flags%2Fdark").fill("Payload", "dusk");
    window.press("Retain").press("Save as template").press("Publish").see("Offset 0");
    window.go("retained").see("Expires").see("dusk");
    window.go("topics/flags%2Fdark").see("Offset 0").see("dusk");

    // The template remembers the box.
    window.go("publish").see("Templates").press("flags/dark");
    browser.run("until('the box', () => document.querySelector('[name=retain]').checked)");
    window.fill("Payload", "").press("Publish").see("Offset 1").press("Remove the template");
    window.go("retained?filter=flags%2F%23").see("No match");
  }

  @Test
  void showsHowTheBrokerIs() throws Exception {
    console()
        .see("Messages per second")
        .see("This broker")
        .checkAccess()
        .go("journal")
        .see(".wal")
        .see("blipmq backup")
        .checkAccess()
        .go("cluster")
        .see("This broker is a single node")
        .checkAccess()
        .go("settings")
        .fill("Name or description", "fsync")
        .see("wal.fsync_policy")
        .checkAccess();
  }

  @Test
  void makesChangesEmptiesAndDeletesTopics() throws Exception {
    console()
        .go("topics")
        .press("New topic")
        .fill("Name", "shop/orders")
        .fill("Partitions", "2")
        .press("Create")
        .see("The topic is empty")
        .press("Figures")
        .see("No subscriptions")
        .press("Change")
        .fill("Time to live", "60s")
        .press("Save")
        .see("1 min")
        .checkAccess()
        .go("topics?view=tree&prefix=shop")
        .press("shop/")
        .see("orders")
        .checkAccess();
    broker.topic("shop/orders").publishBatch(List.of(Message.of("1"), Message.of("2"))).join();
    console()
        .go("topics/shop%2Forders")
        .press("Purge")
        .see("2 messages")
        .fill("Type shop/orders", "shop/orders")
        .press("Purge")
        .see("2 messages deleted")
        .press("Delete")
        .fill("Type shop/orders", "shop/orders")
        .press("Delete")
        .see("shop/orders was deleted")
        .go("audit")
        .see("topic.purged")
        .see("topic.deleted")
        .checkAccess();
    assertThat(broker.topics().list()).noneMatch(topic -> topic.name().equals("shop/orders"));
  }

  @ParameterizedTest
  @CsvSource({
    "topics/doomed, doomed, The topic is empty",
    "topics/lost%2F%23?tab=live&name=1, lost/#, Waiting for messages",
    "groups/kept/leavers, leavers, Acknowledged"
  })
  void aScreenAsksForNothingThatItIsDeleting(String screen, String name, String text)
      throws Exception {
    if (screen.startsWith("groups")) {
      broker.subscribe("kept", name).close();
    } else {
      broker.topics().create(name, TopicOptions.defaults());
    }
    console().go(screen).see(text).press("Delete").see("0 messages").fill("Type " + name, name);
    assertThat(browser.run("deleteDuringRefresh()")).isEmpty();
  }

  @Test
  void publishesShowsAndFollowsMessages() throws Exception {
    console()
        .go("publish")
        .fill("Topic", "greetings")
        .fill("Payload", "{\"hello\":\"world\",\"id\":1234567890123456789}")
        .fill("Key", "k-1")
        .press("Publish")
        .see("Offset 0")
        .checkAccess()
        .press("Offset 0")
        .see("\"hello\": \"world\"")
        .see("\"id\": 1234567890123456789")
        .press("Hex")
        .see("7b 22 68 65")
        .checkAccess()
        .press("Publish again")
        .see("Templates") // the screen before has a button "Publish", too
        .press("Publish")
        .see("Offset 1");
    ConsoleWindow tail = console().go("topics/greetings?tab=live").see("New messages appear");
    broker.topic("greetings").publish("how are you?");
    tail.see("how are you?")
        .checkAccess()
        .go("topics/greetings?tab=messages")
        .fill("Text in", "how are")
        .see("1 found among all 3")
        .fill("Text in", "")
        .fill("From", "2026-01-31T10:00")
        .see("Offset 0")
        .fill("From", "2999-01-31T10:00")
        .see("Offset 2");
  }

  @Test
  void followsAJobToItsResultOrItsError() throws Exception {
    try (Consumer workers = broker.subscribe("exports", SubscribeOptions.group("workers"))) {
      Job job = broker.enqueue("exports", Message.builder("report").keepResult().build());
      Delivery delivery = workers.receive(LONG).orElseThrow();
      ConsoleWindow page = console().go("topics/exports?tab=job");
      page.fill("Message id", "none").press("Look up").see("is not a message id");
      List<String> complaints =
          Awaitility.await().atMost(LONG).until(browser::complaints, found -> !found.isEmpty());
      assertThat(complaints).singleElement().asString().contains("400");
      page.fill("Message id", job.id()).press("Look up").see("A consumer has it");
      broker.reply(delivery, Message.of("<b>17 rows</b>")).join();
      workers.ack(delivery);
      page.see("A consumer has finished it").see("<b>17 rows</b>").checkAccess();

      page.go("publish").fill("Topic", "exports").press("Publish").see("Its id is");
      delivery = workers.receive(LONG).orElseThrow();
      workers.settle(new Settlement.Reject(List.of(delivery)), "<i>no such report</i>").join();
      page.press("0-1-").see("It is a dead letter").see("<i>no such report</i>");
      page.go("topics/exports?tab=messages&at=0").press("Status and result").see("17 rows");
    }
    broker.topics().delete("$dlq/exports/workers");
  }

  @Test
  void aScreenThatOpensDuringTheLoginLoadsOnce() throws Exception {
    broker.topic("early").publish("report");
    console().see("This broker");
    String lookUps =
        browser.run(
            """
            import(document.querySelector('script').src).then(async ({ app }) => {
              // Each update of the live figures would look up the waiting job again.
              app.live.setPace(0);
              const send = fetch;
              const held = Promise.withResolvers();
              const released = Promise.withResolvers();
              let lookUps = 0;
              window.fetch = async (url, options) => {
                if (url.includes('/early/messages/')) {
                  lookUps++;
                } else if (url.endsWith('/cluster')) {
                  held.resolve();
                  await released.promise;
                }
                return send(url, options);
              };
              const login = app.live.lost();
              await held.promise;
              location.hash = '#/topics/early?tab=job&id=0:0';
              await see('It waits for a consumer');
              released.resolve();
              await login;
              return lookUps;
            })
            """);
    assertThat(lookUps).isEqualTo("1");
  }

  @Test
  void goingBackBeforeAScreenHasLoadedKeepsTheCurrentOne() throws Exception {
    console().go("settings").see("wal.fsync_policy");
    String title =
        browser.run(
            """
            for (const hash of ['#/journal', '#/settings']) {
              history.replaceState(null, '', hash);
              dispatchEvent(new HashChangeEvent('hashchange'));
            }
            import(new URL('screens/journal.js', document.querySelector('script').src))
              .then(() => document.title)
            """);
    assertThat(title).startsWith("Settings");
  }

  @Test
  void deliversAndCancelsDelayedMessages() throws Exception {
    Message later = Message.builder("Call Ada").delay(Duration.ofHours(2)).build();
    broker.topic("reminders").publishAsync(later).join();
    broker.topic("reminders").publishAsync(later).join();
    console()
        .go("delayed")
        .see("2 messages")
        .checkAccess()
        .press("Deliver now")
        .see("1 message")
        .press("Cancel")
        .see("It will never be delivered")
        .press("Keep it")
        .press("Cancel")
        .press("Delete the message")
        .see("No delayed messages");
    assertThat(broker.topics().describe("reminders").published()).isEqualTo(1);
  }

  @Test
  void createsChangesAndDeletesSchedules() throws Exception {
    ConsoleWindow window =
        console()
            .go("schedules")
            .press("New schedule")
            .fill("Name", "nightly")
            .fill("Cron expression", "0 3 1 1 *")
            .fill("Topic", "cleanup")
            .fill("Payload", "sweep")
            .checkAccess()
            .press("Create")
            .see("0 3 1 1 *")
            .press("Change")
            .fill("Time zone", "Asia/Tokyo")
            .press("Save")
            .see("Asia/Tokyo");
    window.press("Pause").see("nightly is paused").press("Resume").see("nightly was resumed");
    window.press("Run now").press("Run").see("nightly has published");
    assertThat(broker.topics().describe("cleanup").published()).isEqualTo(1);
    window.press("Delete").fill("Type nightly", "nightly").press("Delete").see("No schedules");
  }

  @Test
  void savingAFormKeepsWhatAnotherClientHasChangedMeanwhile() throws Exception {
    TopicOptions small =
        TopicOptions.defaults().withRetention(new Retention(9, 1_000, Duration.ZERO));
    broker.topics().create("prices", small);
    ConsoleWindow window =
        console().go("topics/prices?tab=figures").press("Change").fill("Keep at most", "20");
    TopicOptions other =
        small
            .withRetention(new Retention(9, 1_000, Duration.ofDays(1)), WhenFull.FAIL)
            .withDefaultTtl(Duration.ofHours(1));
    broker.topics().alter("prices", other);
    window.press("Save").see("were saved");
    assertThat(broker.topics().describe("prices").options())
        .isEqualTo(other.withRetention(new Retention(20, 1_000, Duration.ofDays(1))));

    Schedules schedules = broker.admin().schedules();
    schedules.declare(Schedule.of("nightly", "0 3 1 1 *", "cleanup", Message.of("sweep")));
    window.go("schedules").see("0 3 1 1 *").press("Change").fill("Topic", "chores");
    schedules.declare(Schedule.of("nightly", "0 4 1 1 *", "cleanup", Message.of("mop")));
    window.press("Save").see("is next due");
    Schedule saved = schedules.find("nightly").orElseThrow().schedule();
    assertThat(List.of(saved.cron().toString(), saved.topic(), saved.message().text()))
        .containsExactly("0 4 1 1 *", "chores", "mop");
    schedules.delete("nightly");
  }

  @Test
  void opensTheTopicThatIsTwoDots() throws Exception {
    broker.topic("..").publish("upstairs");
    console().go("topics/..?tab=messages").see("upstairs");
  }

  /** The shell gets a stand-in for the command line, which prints what it is given. */
  @Test
  void aShellReadsSuggestedCommandsAsTheyAreMeant() throws Exception {
    console().see("This broker");
    for (String text :
        List.of(
            "x; touch M", "it's $(id) `id` !! \\n %s", "-5", "a\u001b[2J\tb", "a\n", "ü\u202e")) {
      String json = JsonMapper.shared().writeValueAsString(text);
      String command =
          suggested("commands.blipmq('sub', [%s], [['--group', %s]])".formatted(json, json));
      assertThat(command).doesNotContainPattern("[\\p{Cc}\\p{Cf}]");
      assertThat(shell(command))
          .asString(StandardCharsets.UTF_8)
          .isEqualTo(
              text.startsWith("-")
                  ? "sub|--group=-5|--|-5|"
                  : "sub|" + text + "|--group|" + text + "|");
    }
    String binary =
        suggested(
            "commands.publishCommand({ topic: 't', payload: '', encoding: 'base64' },"
                + " Uint8Array.of(45, 255, 0, 37, 10))");
    assertThat(shell(binary)).asString(StandardCharsets.ISO_8859_1).isEqualTo("pub|t|-|-\377\0%\n");
  }

  private static String suggested(String call) throws IOException, InterruptedException {
    return browser.run(
        "import(document.querySelector('script').src.replace('app.js',"
            + " 'commands.js')).then(commands => "
            + call
            + ")");
  }

  private static byte[] shell(String command) throws IOException {
    Path script =
        Files.writeString(
            folder.resolve("pasted.sh"), "blipmq() { printf '%s|' \"$@\"; cat; }\n" + command);
    Process shell =
        new ProcessBuilder("bash", script.toString())
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();
    shell.getOutputStream().close();
    return shell.getInputStream().readAllBytes();
  }

  @Test
  void movesPausesAndDeletesGroups() throws Exception {
    try (Consumer reports = broker.topic("clicks").subscribe(SubscribeOptions.group("reports"))) {
      broker.topic("clicks").publishBatch(List.of(Message.of("1"), Message.of("2"))).join();
      reports.ack(reports.receive(LONG).orElseThrow());
      reports.ack(reports.receive(LONG).orElseThrow());
    }
    console()
        .go("groups")
        .press("reports")
        .see("Acknowledged")
        .checkAccess()
        .press("Change")
        .fill("Ack deadline", "90 seconds")
        .checkAccess()
        .press("Save")
        .see("Ack deadline\n90s")
        .see("messages in flight are redelivered")
        .press("Change")
        .press("Apply the preset for jobs")
        .press("Save")
        .see("Retries\n32")
        .see("running jobs stay with their workers")
        .press("Move")
        .see("2 messages will be redelivered")
        .checkAccess()
        .press("Move")
        .see("reports has been moved")
        .press("Pause")
        // Not the finding's "Resume it", which may be there first and asks before it does so.
        .see("Resume\nMove")
        .press("Resume")
        .see("reports was resumed")
        .press("Delete")
        .fill("Type reports", "reports")
        .press("Delete")
        .see("The group reports was deleted");
  }

  @Test
  void sendsBackAndDiscardsDeadLetters() throws Exception {
    try (Consumer mailer = broker.topic("mail").subscribe(SubscribeOptions.group("mailer"))) {
      for (String text : List.of("first", "second", "third")) {
        broker.topic("mail").publish(text);
        mailer.reject(mailer.receive(LONG).orElseThrow(), "no such address");
      }
      Awaitility.await()
          .atMost(LONG)
          .until(() -> broker.admin().groupStats("mail", "mailer").lag() == 0);
      console()
          .go("dead-letters")
          .press("mailer")
          .see("third")
          .see("The consumer rejected it on attempt 1. no such address")
          .press("Edit a copy")
          .see("Every group of mail gets this copy")
          .checkAccess()
          .press("resend it")
          .see("third")
          .checkAccess()
          .press("Resend")
          .see("resent");
      mailer.ack(mailer.receive(LONG).orElseThrow());
      console()
          .go("dead-letters/mail/mailer")
          .press("Discard all")
          .see("2 messages")
          .fill("Type mailer", "mailer")
          .press("Discard")
          .see("2 messages discarded")
          .see("No dead letters");
      assertThat(console().go("groups").see("mailer").shows("blip-resend")).isFalse();
    }
  }

  @Test
  void disconnectsClientsAndForgetsWhatTheyLeft() throws Exception {
    try (MqttSocket away = new MqttSocket(daemon.socket())) {
      assertThat(away.connect("thermostat")).isTrue();
      assertThat(away.subscribe(List.of("home/+"))).isTrue();
      away.publishRetained("home/mode", "warm");
      console().go("connections").see("thermostat").checkAccess();
    }
    console()
        .go("retained")
        .see("warm")
        .checkAccess()
        .press("Clear all")
        .see("1 retained message")
        .fill("Type #", "#")
        .press("Clear")
        .see("No retained messages")
        .go("sessions")
        .see("offline")
        .checkAccess()
        .press("Drop")
        .fill("Type thermostat", "thermostat")
        .press("Drop")
        .see("No sessions");
  }
}
