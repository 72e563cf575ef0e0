package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** The ids, statuses and results of messages over HTTP. */
final class HttpStatusIT {
  private static final String T = "/api/v1/topics/t";
  private static final String LINES = "application/x-ndjson";

  private final RunningGateway server = RunningGateway.start();
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  @Test
  void everyPublishReturnsAnIdThatFindsItsStatus() {
    String one =
        http.post(T + "/messages", "a", "Blipmq-Keep-Result", "true").json().get("id").asString();
    String lines =
        "{\"payload\":\"b\",\"delay_ms\":60000}\n{\"payload\":\"c\"}\n{\"payload\":\"d\"}";
    JsonNode batch = http.post(T + "/messages?ids=true", lines, "Content-Type", LINES).json();
    JsonNode taken = http.post(T + "/receive?group=g&max=1&wait=20s", "").messages().getFirst();
    assertThat(taken.get("id").asString()).isEqualTo(one);
    assertThat(taken.get("headers").get("response-topic").asString()).isEqualTo("results/t");
    assertThat(batch.findValues("ids").stream().flatMap(JsonNode::valueStream))
        .extracting(
            id -> http.get(T + "/messages/" + id.asString()).json().get("status").asString())
        .containsExactly("scheduled", "waiting", "waiting");

    String correlation = taken.get("headers").get("correlation-data").asString();
    http.post(
        "/api/v1/topics/results%2Ft/messages", "A", "Blipmq-Header-Correlation-Data", correlation);
    http.settle(T + "/ack", List.of(taken.get("receipt").asString()), "").expect(200);
    JsonNode done = http.get(T + "/messages/" + one).json();
    assertThat(done.get("status").asString()).isEqualTo("done");
    assertThat(done.get("result").get("payload").asString()).isEqualTo("A");
    http.get(T + "/messages/nonsense").expect(400);
  }
}
