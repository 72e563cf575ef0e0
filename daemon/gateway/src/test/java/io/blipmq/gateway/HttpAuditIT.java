package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** The audit has the outcome of a request over HTTP, not the attempt. */
final class HttpAuditIT {
  private static final String T = "/api/v1/topics/t";

  private final AtomicBoolean refuseOnce = new AtomicBoolean();
  private final RunningGateway server =
      RunningGateway.withLog(
          new ScriptedLog() {
            @Override
            void changed(AppendListener listener) {
              if (refuseOnce.getAndSet(false)) {
                listener.failed(new BlipException.StorageFull("the disk is full"));
              } else {
                super.changed(listener);
              }
            }
          });
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private List<JsonNode> events() {
    return http.get("/api/v1/topics/%24SYS%2Faudit/messages?after=").payloads().stream()
        .map(JsonMapper.shared()::readTree)
        .toList();
  }

  @Test
  void aCancellationSaysWhichMessageAndWhetherItWorked() {
    http.post(T + "/messages", "Call Ada", "Blipmq-Delay-Ms", "1h", "Blipmq-Key", "ada")
        .expect(200);
    refuseOnce.set(true);
    http.send("DELETE", "/api/v1/delayed/1", "").problem(507, 507);
    http.send("DELETE", "/api/v1/delayed/1", "").expect(204);
    http.send("DELETE", "/api/v1/delayed/1", "").expect(404);

    List<JsonNode> events = events();
    assertThat(events)
        .extracting(event -> event.get("outcome").asString())
        .containsExactly("failed", "done");
    assertThat(events.getFirst().get("reason").asString()).isEqualTo("the disk is full");
    assertThat(events.getLast().get("detail").toString())
        .isEqualTo(
            """
            {"bytes":8,"due":"1970-01-01T01:00:00Z","message_key":"ada","topic":"t"}\
            """);
  }

  @Test
  void aRequestThatChangesNothingLeavesNoEvent() {
    http.send("PUT", T, "{\"capacity\":5}").expect(200);
    http.send("PATCH", T, "{\"capacity\":5}").expect(200);
    http.post(T + "/purge", "").expect(200);
    assertThat(events())
        .extracting(event -> event.get("action").asString())
        .containsExactly("topic.created");
  }
}
