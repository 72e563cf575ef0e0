package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.gateway.connection.Audit;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.ServerFrame;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Who has changed what, whatever the protocol. */
final class AuditIT {
  private static final String T = "/api/v1/topics/orders";
  private static final String[] BOSS = {"Authorization", "Bearer boss"};

  private final RunningGateway server =
      RunningGateway.with(
          new KeyRing()
              .withManager("boss", List.of("#"), List.of("#"))
              .with("some", List.of("#"), List.of("#")),
          config -> config);
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private List<JsonNode> events() {
    return http
        .get(
            "/api/v1/topics/%24SYS%2Faudit/messages?from=earliest&max=100&wait=20s",
            "Authorization", "Bearer all")
        .payloads()
        .stream()
        .map(JsonMapper.shared()::readTree)
        .toList();
  }

  private List<String> actions() {
    return events().stream()
        .map(each -> each.get("action").asString() + " " + each.get("target").asString())
        .toList();
  }

  @Test
  void notesChangesOverHttp() {
    http.send("PUT", T, "", BOSS).expect(200);
    http.send("PUT", T, "", BOSS).expect(200);
    http.send("PATCH", T, "{\"capacity\":5}", BOSS).expect(200);
    http.send("PUT", T + "/groups/billing", "", BOSS).expect(204);
    http.send("PUT", T + "/groups/billing", "", BOSS).expect(204);
    http.post(T + "/groups/billing/seek", "{\"from\":\"earliest\"}", BOSS).expect(204);
    http.post(T + "/groups/billing/resend", "", BOSS).expect(404);
    http.send("DELETE", T + "/groups/billing", "", BOSS).expect(204);
    http.send("DELETE", T, "", BOSS).expect(204);
    http.send("DELETE", T, "", BOSS).expect(404);

    assertThat(actions())
        .containsExactly(
            "topic.created orders",
            "topic.altered orders",
            "group.created orders",
            "group.moved orders",
            "group.deleted orders",
            "topic.deleted orders");
    JsonNode moved = events().get(3);
    assertThat(moved.get("principal").asString()).isEqualTo("boss");
    assertThat(moved.get("peer").asString()).startsWith("127.0.0.1:");
    assertThat(moved.get("detail").toString())
        .isEqualTo("{\"from\":\"earliest\",\"group\":\"billing\"}");
  }

  @Test
  void notesChangesOverTheNativeProtocol() {
    try (Peer peer = Peer.pushed(server.port())) {
      peer.send(1, new ClientFrame.Auth("boss")).expect(1, ServerFrame.Ok.class);
      peer.send(2, new ClientFrame.TopicCreate("a", TopicOptions.defaults()))
          .expect(2, ServerFrame.Ok.class);
      SubscribeOptions group = SubscribeOptions.group("g");
      int id =
          peer.send(3, new ClientFrame.Subscribe("a", group, 0, 0))
              .expect(3, ServerFrame.Subscribed.class)
              .subscription();
      peer.send(4, new ClientFrame.Seek(id, new StartPosition.Offset(7)));
      peer.expect(0, ServerFrame.Cursor.class);
      peer.expect(4, ServerFrame.Ok.class);
      peer.send(7, new ClientFrame.Unsubscribe(id)).expect(7, ServerFrame.Ok.class);
      peer.send(5, new ClientFrame.SubscriptionDelete("a", "g")).expect(5, ServerFrame.Ok.class);
      peer.send(6, new ClientFrame.TopicDelete("a")).expect(6, ServerFrame.Ok.class);
    }
    assertThat(actions())
        .containsExactly("topic.created a", "group.moved a", "group.deleted a", "topic.deleted a");
    assertThat(events().get(1).get("detail").get("from").asString()).isEqualTo("offset:7");
    assertThat(events().getFirst().get("principal").asString()).isEqualTo("boss");
  }

  @Test
  void nobodyTakesItAway() {
    http.send("PUT", T, "", BOSS).expect(200);
    String audit = "/api/v1/topics/%24SYS%2Faudit";
    http.send("DELETE", audit, "", "Authorization", "Bearer all").problem(403, 403);
    http.post(audit + "/purge", "", "Authorization", "Bearer all").problem(403, 403);
    assertThat(actions()).containsExactly("topic.created orders");
  }

  @Test
  void isForThoseWhoMayReadTheBrokersOwnTopics() {
    http.send("PUT", T, "", BOSS).expect(200);
    String audit = "/api/v1/topics/%24SYS%2Faudit/messages";
    http.get(audit, "Authorization", "Bearer some").problem(403, 403);
    http.post(audit, "forged", "Authorization", "Bearer all").problem(403, 403);
    assertThat(Audit.TOPIC).isEqualTo("$SYS/audit");
  }
}
