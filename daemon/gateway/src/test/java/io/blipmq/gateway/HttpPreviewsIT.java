package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/** A request that deletes messages counts them first, and deletes no more than that. */
final class HttpPreviewsIT {
  private static final String T = "/api/v1/topics/t";

  private final RunningGateway server = RunningGateway.start();
  private final HttpPeer http = new HttpPeer(server.port());

  @BeforeEach
  void aGroupWithABacklog() {
    // Ages count from the broker's time, which is decades before the messages' creation time here.
    server.advance(Duration.ofDays(1));
    http.send("PUT", T + "/groups/Billing", "{\"max_retries\":0}").expect(204);
    publish(20);
  }

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private void publish(int messages) {
    for (int i = 0; i < messages; i++) {
      http.post(T + "/messages", "m".repeat(100)).expect(200);
    }
  }

  private int preview(String options) {
    return http.post(T + "/preview", options).expect(200).json().get("messages").asInt();
  }

  private int depth() {
    return http.get(T).expect(200).json().get("depth").asInt();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{'retention':{'messages':5}}",
        "{'retention':{'messages':5},'when_full':'block'}",
        "{'retention':{'bytes':1000}}",
        "{'retention':{'messages':15,'bytes':1000}}",
        "{'retention':{'messages':20,'age_ms':'1h'}}",
        "{'default_ttl_ms':'1h'}"
      })
  void thePreviewOfOptionsCountsWhatTheyDelete(String quoted) {
    String options = quoted.replace('\'', '"');
    int announced = preview(options);
    assertThat(depth()).isEqualTo(20);
    http.send("PATCH", T + "?at_most=" + announced, options).expect(200);
    assertThat(depth()).isEqualTo(20 - announced);
  }

  @Test
  void aLowerAgeOrTtlCountsTheMessagesThatAreOlder() {
    http.post(T + "/messages", "own", "Blipmq-Ttl-Ms", "3600000").expect(200);
    server.advance(Duration.ofMinutes(10));
    assertThat(preview("{\"retention\":{\"age_ms\":\"1h\"}}")).isZero();
    assertThat(preview("{\"retention\":{\"age_ms\":\"1m\"}}")).isEqualTo(21);
    assertThat(preview("{\"default_ttl_ms\":\"1m\"}")).isEqualTo(20);
    assertThat(preview("{\"default_ttl_ms\":60000,\"retention\":{\"messages\":5}}")).isEqualTo(20);
    http.send("PATCH", T + "?at_most=21", "{\"retention\":{\"age_ms\":\"1m\"}}").expect(200);
    assertThat(http.get(T + "/messages?from=earliest&wait=0ms").messages()).isEmpty();
  }

  @Test
  void aDelayCountsForTheTtlButNotForTheAge() {
    http.post(T + "/purge", "").expect(200);
    http.post(T + "/messages", "delayed", "Blipmq-Delay-Ms", "600000").expect(200);
    server.advance(Duration.ofMinutes(9));
    publish(1);
    server.advance(Duration.ofMinutes(2));
    await().until(() -> depth() == 2);
    assertThat(preview("{\"retention\":{\"age_ms\":\"5m\"}}")).isZero();
    assertThat(preview("{\"default_ttl_ms\":\"5m\"}")).isEqualTo(1);
    http.send("PATCH", T + "?at_most=1", "{\"default_ttl_ms\":\"5m\"}").expect(200);
    assertThat(http.post(T + "/receive?group=Billing", "").messages()).hasSize(1);
  }

  @Test
  void optionsThatWouldDeleteMoreThanTheBoundAreRefused() {
    String options = "{\"retention\":{\"messages\":5}}";
    assertThat(preview(options)).isEqualTo(15);
    publish(1);
    http.send("PATCH", T + "?at_most=15", options).expect(409);
    http.send("PATCH", T + "?dry_run=true", options).expect(400);
    assertThat(depth()).isEqualTo(21);
  }

  @ParameterizedTest
  @ValueSource(strings = {T, T + "/groups/Billing"})
  void aDeletionIsRefusedIfMoreHasArrivedSinceItsDryRun(String path) {
    JsonNode shown = http.send("DELETE", path + "?dry_run=true", "").expect(200).json();
    assertThat(shown.get("at_most").asInt()).isEqualTo(20);
    publish(1);
    assertThat(http.send("DELETE", path + "?at_most=20", "").expect(409).body()).contains("21 m");
    http.send("DELETE", path + "?at_most=-1", "").expect(400);
    http.send("DELETE", path + "?at_most=21", "").expect(204);
    assertThat(http.send("DELETE", path + "?dry_run=true", "").status()).isIn(404, 410);
  }

  @Test
  void delayedMessagesCountAgainstTheBoundOfADeletion() {
    http.post(T + "/messages", "later", "Blipmq-Delay-Ms", "60000").expect(200);
    http.send("DELETE", T + "?at_most=20", "").expect(409);
  }

  @ParameterizedTest
  @ValueSource(strings = {"discard", "resend"})
  void deadLettersThatArriveAfterADryRunAreSpared(String verb) {
    String path = T + "/groups/Billing/dead-letters/" + verb;
    fail(3);
    assertThat(http.post(path + "?dry_run=true", "").body()).contains("\"count\":3,\"up_to\":3");
    fail(2);
    assertThat(http.post(path, "{\"up_to\":3}").json().get("count").asInt()).isEqualTo(3);
    assertThat(http.post(path, "{\"up_to\":1}").json().get("count").asInt()).isZero();
    assertThat(letters()).isEqualTo(2);
  }

  @Test
  void aRefusedResendCreatesNoTopic() {
    fail(3);
    http.send("DELETE", T, "").expect(204);
    http.post(T + "/groups/Billing/dead-letters/resend", "").expect(410);
    http.get(T).expect(404);
  }

  @Test
  void theDryRunOfAResendIsRefusedIfTheResendWouldBe() {
    String path = T + "/groups/Billing/dead-letters/";
    fail(3);
    http.send("DELETE", T, "").expect(204);
    assertThat(http.post(path + "resend?dry_run=true", "").expect(410).body())
        .contains("no subscription Billing reads topic t");
    http.get(T).expect(404);
    assertThat(http.post(path + "discard?dry_run=true", "").body()).contains("\"count\":3");
  }

  private void fail(int messages) {
    int before = letters();
    for (int i = 0; i < messages; i++) {
      JsonNode message = http.post(T + "/receive?group=Billing&max=1", "").messages().getFirst();
      http.post(T + "/nack", "{\"receipts\":[" + message.get("receipt") + "]}").expect(200);
    }
    await().until(() -> letters() == before + messages);
  }

  private int letters() {
    return http.get("/api/v1/dead-letters").json().at("/dead_letters/0/count").asInt(0);
  }

  @Test
  void aGroupIsFoundByAPartOfItsName() {
    assertThat(http.get("/api/v1/groups?totals=true&search=bill").json().get("groups")).hasSize(1);
    assertThat(http.get("/api/v1/groups?search=shop").json().get("groups")).isEmpty();
  }
}
