package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** A batch takes the lines that an export has written. */
final class HttpImportIT {
  private static final String TOPICS = "/api/v1/topics/";
  private static final String LINES = "application/x-ndjson";

  private final RunningGateway server = RunningGateway.start();
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private List<String> stored(String topic) {
    return http.get(TOPICS + topic + "/messages?after=").messages().stream()
        .map(one ->
            one.path("qos") + " " + one.path("key") + one.path("headers") + one.path("payload"))
        .toList();
  }

  @Test
  void whatAReadReturnsIsStoredAgain() {
    http.post(TOPICS + "t/messages", "two\nhats", "Blipmq-Key", "k", "Blipmq-Header-A", "b")
        .expect(200);
    List<String> before = stored("t");
    for (var read :
        List.of(
            http.get(TOPICS + "t/messages?from=earliest"),
            http.post(TOPICS + "t/receive?group=g", ""))) {
      String saved =
          read.messages().stream().map(JsonNode::toString).collect(Collectors.joining("\n"));
      http.post(TOPICS + "copy/messages", saved, "Content-Type", LINES).expect(200);
      assertThat(stored("copy")).isEqualTo(before);
      http.send("DELETE", TOPICS + "copy", "").expect(204);
      http.send("DELETE", TOPICS + "t", "").expect(204);
      http.post("/api/v1/messages", saved, "Content-Type", LINES).expect(200);
      assertThat(stored("t")).isEqualTo(before);
    }
  }

  @Test
  void anExportedDelayedMessageKeepsItsDueTime() {
    String line =
        """
        {"topic":"t","due":"2050-01-01T00:00:00Z","created":"2020-01-01T00:00:00Z","payload":"a"}
        """;
    http.post(TOPICS + "t/messages", line, "Content-Type", LINES).expect(200);
    assertThat(server.broker().topic("t").delayed()).isOne();
  }

  /** The recovery script in the manual of 1.7.0 removes every other member of an export. */
  @Test
  void theTimeOfReceiptAloneMarksALineOfAnExport() {
    String line =
        """
        {"topic":"t","received":"2020-01-01T00:00:00Z","encoding":"utf-8","payload":"a"}
        """;
    http.post("/api/v1/messages", line, "Content-Type", LINES).expect(200);
    assertThat(server.broker().hasTopic("t")).isTrue();
  }

  @Test
  void otherLinesCannotHaveTheMembersOfAnExport() {
    for (String member : List.of("\"topic\":\"other\"", "\"partition\":1", "\"retained\":true")) {
      String line = "{\"payload\":\"a\"," + member + "}";
      http.post(TOPICS + "t/messages", line, "Content-Type", LINES).expect(400);
    }
    assertThat(server.broker().hasTopic("t")).isFalse();
  }
}
