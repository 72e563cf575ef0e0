package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Recurring jobs over HTTP. The broker's clock starts at midnight UTC. */
final class HttpSchedulesIT {
  private static final String SCHEDULE = "/api/v1/schedules/reports%2Fdaily";
  private static final String[] ALL = {"Authorization", "Bearer all"};
  private static final String[] BOSS = {"Authorization", "Bearer boss"};
  private static final String MESSAGE =
      """
      {"encoding":"utf-8","payload":"daily","key":"k","headers":{"a":"b"},"ttl_ms":86400000}\
      """;
  private static final String DAILY =
      """
      {"cron":"0 6 * * *","zone":"Europe/Berlin","topic":"reports","catch_up_ms":"2h","message":%s}
      """
          .formatted(MESSAGE);

  private final RunningGateway server =
      RunningGateway.with(
          new KeyRing().withManager("boss", List.of(), List.of()), config -> config);
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  @Test
  void aScheduleThatIsDeclaredTwicePublishesOnceAtItsTime() {
    JsonNode declared = http.send("PUT", SCHEDULE, DAILY, ALL).expect(200).json();
    assertThat(declared.get("name").asString()).isEqualTo("reports/daily");
    assertThat(declared.get("next_due").asString()).isEqualTo("1970-01-01T05:00:00Z");
    assertThat(declared.get("catch_up_ms").asLong()).isEqualTo(7_200_000);
    assertThat(declared.get("message").toString()).isEqualTo(MESSAGE);
    assertThat(http.send("PUT", SCHEDULE, DAILY, ALL).json()).isEqualTo(declared);

    server.advance(Duration.ofHours(5).plusSeconds(1));
    assertThat(http.post("/api/v1/topics/reports/receive?group=g&wait=20s", "", ALL).payloads())
        .containsExactly("daily");
    assertThat(http.get(SCHEDULE, ALL).json().get("last_due").asString())
        .isEqualTo("1970-01-01T05:00:00Z");

    http.send("DELETE", SCHEDULE, "", ALL).expect(204);
    http.send("DELETE", SCHEDULE, "", ALL).expect(404);
    assertThat(http.get("/api/v1/topics/%24SYS%2Faudit/messages?after=", ALL).payloads())
        .satisfiesExactly(
            event -> assertThat(event).contains("schedule.declared", "Europe/Berlin"),
            event -> assertThat(event).contains("schedule.deleted"));
  }

  @Test
  void managingIsNeitherPublishingNorReading() {
    http.send("PUT", SCHEDULE, DAILY, BOSS).problem(403, 403);
    http.send("PUT", SCHEDULE, DAILY, ALL).expect(200);
    assertThat(http.get(SCHEDULE, BOSS).expect(200).json().has("message")).isFalse();
  }

  @Test
  void aMistakeIsNamedAndNothingIsStored() {
    assertThat(refusal(DAILY.replace("0 6", "0 25"))).contains("25", "hour");
    assertThat(refusal(DAILY.replace("Berlin", "Berln"))).contains("no time zone");
    assertThat(refusal("{\"cron\":\"@daily\"}")).contains("needs cron and topic");
    assertThat(refusal(DAILY.replace(MESSAGE, "\"daily\""))).contains("message is not an object");
    assertThat(server.broker().schedules().list()).isEmpty();
  }

  private String refusal(String body) {
    return http.send("PUT", SCHEDULE, body, ALL).problem(400, 400).get("detail").asString();
  }
}
