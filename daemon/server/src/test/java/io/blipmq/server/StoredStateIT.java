package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Retention;
import io.blipmq.gateway.connection.config.MqttConfig;
import java.io.IOException;
import java.io.Reader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Properties;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Opens the journal of a killed broker, and checks that its table entries keep their meaning. The
 * properties file beside it holds the time of the kill, and the ids and receipts that clients had.
 * The broker's clock starts ten minutes after the kill, so today's date does not matter.
 *
 * <p>{@code -Dblipmq.fixture=write} writes the sample if it is missing. Never replace a sample that
 * a release has written; add another one for new entries.
 */
@Timeout(60)
final class StoredStateIT {
  private static final Path FOLDER = Path.of("src/test/resources/stored-state-1");
  private static final Path PROPERTIES = Path.of(FOLDER + ".properties");
  private static final Properties ANSWERS = new Properties();

  private static SampleBroker sample;
  private static ApiClient http;

  @BeforeAll
  static void open(@TempDir Path temp) throws IOException, InterruptedException {
    if ("write".equals(System.getProperty("blipmq.fixture")) && !Files.exists(FOLDER)) {
      SampleWriter.write(temp.resolve("written"), FOLDER, PROPERTIES);
    }
    try (Reader reader = Files.newBufferedReader(PROPERTIES)) {
      ANSWERS.load(reader);
    }
    SampleBroker.copySegments(FOLDER, temp.resolve("copy"));
    Instant start = Instant.parse(stored("killed")).plus(Duration.ofMinutes(10));
    sample = new SampleBroker(temp.resolve("copy"), start, MqttConfig.defaults());
    http = sample.http;
  }

  @AfterAll
  static void close() {
    sample.close();
  }

  @Test
  void aListKeepsTheSidesOfItsPushes() throws IOException {
    assertThat(sample.redis("LRANGE stack 0 -1")).isEqualTo("z a b c d e");
    assertThat(sample.redis("LPOP stack 2")).isEqualTo("z a");
    assertThat(sample.redis("RPOP stack 2")).isEqualTo("e d");
  }

  @Test
  void keysExpireAtTheirStoredTimes() throws IOException {
    long leftSeconds = Duration.ofDays(1).minusMinutes(10).toSeconds();
    assertThat(Long.parseLong(sample.redis("TTL expiring")))
        .isBetween(leftSeconds - 120, leftSeconds);
    await().until(() -> sample.redis("EXISTS expired").equals("0"));
  }

  @Test
  void anInterruptedTransactionCompletesItsPush() throws IOException {
    await()
        .untilAsserted(
            () -> assertThat(sample.redis("LRANGE target 0 -1")).isEqualTo("first moved"));
    assertThat(sample.redis("LLEN source")).isEqualTo("0");
  }

  @Test
  void xackSettlesOnlyTheEntryThatWasDelivered() throws IOException {
    assertThat(sample.redis("XACK events g " + stored("unread.id"))).isEqualTo("0");
    assertThat(sample.redis("XACK events g " + stored("read.id"))).isEqualTo("1");
    assertThat(sample.redis("XREADGROUP GROUP g c STREAMS events >"))
        .isEqualTo("events " + stored("unread.id") + " n 2");
  }

  @Test
  void storedStreamsKeepTheirEntriesUntilTheyAreTrimmed() {
    assertThat(sample.broker.topic("events").options().retention()).contains(Retention.unlimited());
    assertThat(sample.broker.topic("jobs").options().retention()).isEmpty();
  }

  @Test
  void onlyAManagerDeletesAStreamThatWasDeclared() throws IOException {
    String login = "AUTH " + SampleBroker.APP_KEY;
    assertThat(sample.redis(login, "DEL declared")).startsWith("NOPERM");
    assertThat(sample.redis(login, "DEL undeclared")).isEqualTo("1");
  }

  @Test
  void aKeptLeaseStaysWithItsReceipt() throws IOException, InterruptedException {
    assertThat(http.get("topics/jobs/groups/workers").path("keep_leases").asBoolean()).isTrue();
    assertThat(job("running.id").path("status").asString()).isEqualTo("running");
    JsonNode others = http.call(200, "POST", "topics/jobs/receive?group=workers", "");
    assertThat(others.findValuesAsString("payload")).containsExactly("waiting");
    assertThat(job("running.id").path("status").asString()).isEqualTo("running");

    String body = "{\"receipts\":[\"" + stored("running.receipt") + "\"]}";
    assertThat(http.call(200, "POST", "topics/jobs/ack", body).path("settled").asInt()).isOne();
    assertThat(job("running.id").path("status").asString()).isEqualTo("done");
  }

  @Test
  void jobIdsFindTheirStatus() throws IOException, InterruptedException {
    assertThat(job("done.id").path("status").asString()).isEqualTo("done");
    assertThat(job("resent.id").path("status").asString()).isEqualTo("done");
    JsonNode dead = job("dead.id");
    assertThat(dead.path("status").asString()).isEqualTo("dead");
    assertThat(dead.path("detail").asString()).contains("no customer");
  }

  /** Clients notice this entry only when the journal is full, so the test reads the table. */
  @Test
  void theTimeOfAResendIsKnown() {
    var resend = sample.broker.table("dead-letters/resends").get("$dlq/jobs/workers");
    assertThat(Instant.ofEpochMilli(Objects.requireNonNull(resend).createdMillis()))
        .isBetween(sample.now().minus(Duration.ofMinutes(12)), Instant.parse(stored("killed")));
  }

  @Test
  void aScheduleStaysPaused() throws IOException, InterruptedException {
    JsonNode schedule = http.get("schedules/report");
    assertThat(schedule.path("cron").asString()).isEqualTo("* * * * *");
    assertThat(schedule.path("paused").asBoolean()).isTrue();
  }

  @Test
  void aJumpOfTheClockDoesNotExpireAMessage() throws IOException, InterruptedException {
    assertThat(http.get("topics/fresh/messages?from=earliest").findValuesAsString("payload"))
        .containsExactly("two hours");
  }

  @Test
  void aRemovedTopicContinuesItsOffsets() throws IOException, InterruptedException {
    http.call(404, "GET", "topics/removed", "");
    assertThat(http.call(200, "POST", "topics/removed/messages", "d").path("offset").asLong())
        .isEqualTo(3);
  }

  @Test
  void aSuspendableSessionQueuesOnlyForQos1() throws IOException {
    assertThat(sample.broker.filters("lamp")).containsExactly("commands");
    try (var device = new HouseholdDevice(sample.gateway.port(), "lamp", HouseholdDevice.FOREVER)) {
      device.receive(1);
      assertThat(sample.broker.filters("lamp")).containsExactlyInAnyOrder("commands", "news");
    }
  }

  private static JsonNode job(String name) throws IOException, InterruptedException {
    return http.get("topics/jobs/messages/" + stored(name));
  }

  private static String stored(String name) {
    return Objects.requireNonNull(ANSWERS.getProperty(name), name);
  }
}
