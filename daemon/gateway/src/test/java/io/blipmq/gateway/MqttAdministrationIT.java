package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** Sessions and retained messages as those see them who look after the broker. */
final class MqttAdministrationIT {
  private static final String S = "/api/v1/sessions";
  private static final String R = "/api/v1/retained";
  private static final Duration SOON = Duration.ofSeconds(20);

  private final KeyRing keys = new KeyRing().withManager("boss", List.of(), List.of("open/#"));
  private final RunningGateway server = RunningGateway.with(keys, config -> config);
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private JsonNode get(String path) {
    return http.get(path, "Authorization", "Bearer all").expect(200).json();
  }

  private HttpPeer.Answer delete(String path) {
    return http.send("DELETE", path, "", "Authorization", "Bearer all");
  }

  private MqttPeer client(String id, boolean clean) {
    return MqttPeer.keyed(server.port(), 5, "all", id, clean);
  }

  private void publish(String topic, String payload) {
    http.post("/api/v1/topics/" + topic + "/messages", payload, "Authorization", "Bearer all")
        .expect(200);
  }

  @Test
  void showsSessionsThatOutliveTheirConnection() {
    try (MqttPeer present = client("a", false);
        MqttPeer passing = client("b", true)) {
      MqttPeer away = client("c", false);
      away.subscribe("t/#", "01");
      away.close();
      await().atMost(SOON).until(() -> get(S).get("sessions").get(1).has("since"));
      publish("t%2Fx", "waits");

      JsonNode sessions = get(S).get("sessions");

      assertThat(sessions).hasSize(2);
      assertThat(sessions.get(0).get("client").asString()).isEqualTo("a");
      assertThat(sessions.get(0).get("connected").asBoolean()).isTrue();
      JsonNode offline = sessions.get(1);
      assertThat(offline.get("connected").asBoolean()).isFalse();
      assertThat(offline.get("queued").asInt()).isEqualTo(1);
      assertThat(offline.get("expires").asString()).isGreaterThan(offline.get("since").asString());
      assertThat(offline.get("subscriptions").toString())
          .isEqualTo("[{\"filter\":\"t/#\",\"qos\":1}]");
      assertThat(get(S + "?limit=1").get("next").asString()).isEqualTo("a");
      assertThat(get(S + "?after=a").get("sessions")).hasSize(1);
      assertThat(present).isNotEqualTo(passing);
    }
  }

  @Test
  void endsASessionWhetherItsClientIsThereOrNot() {
    client("away", false).close();
    await().atMost(SOON).until(() -> get(S).get("sessions").get(0).has("since"));
    try (MqttPeer present = client("here", false)) {
      delete(S + "/here").expect(204);
      delete(S + "/away").expect(204);

      assertThat(present.next().body()).as("DISCONNECT, administrative action").startsWith("98");
      present.expectClosed();
    }
    assertThat(get(S).get("sessions")).isEmpty();
    delete(S + "/away").expect(404);
    try (MqttPeer again = MqttPeer.asking(server.port(), 5, "all", "here", false)) {
      assertThat(again.next().body()).as("no session present").startsWith("0000");
    }
  }

  @Test
  void showsRetainedMessagesAndForgetsThem() {
    try (MqttPeer peer = client("p", true)) {
      for (String topic : List.of("open/a", "open/b", "shut/a", "shut/b", "shut/c")) {
        peer.publish(3, topic, 77, "", "21");
        assertThat(peer.next().type()).as("PUBACK").isEqualTo(4);
      }
    }
    JsonNode page = get(R + "?filter=%2B%2Fa&limit=1");
    assertThat(page.get("retained").get(0).get("payload").asString()).isEqualTo("21");
    assertThat(page.get("next").asString()).isEqualTo("open/a");
    JsonNode rest = get(R + "?filter=%2B%2Fa&after=open%2Fa");
    assertThat(rest.get("retained").get(0).get("topic").asString()).isEqualTo("shut/a");

    JsonNode seen = http.get(R, "Authorization", "Bearer boss").expect(200).json().get("retained");
    assertThat(seen).hasSize(5);
    assertThat(seen.get(0).has("payload")).isTrue();
    assertThat(seen.get(2).has("payload")).as("may not be read").isFalse();

    delete(R + "/open%2Fa").expect(204);
    delete(R + "/open%2Fa").expect(404);
    JsonNode dry = delete(R + "?filter=shut%2F%23&dry_run=true").expect(200).json();
    assertThat(dry.get("messages").asInt()).isEqualTo(3);
    assertThat(get(R).get("retained")).hasSize(4);
    assertThat(
            delete(R + "?filter=shut%2F%23&up_to=1970-01-01T00:00:00Z")
                .json()
                .get("messages")
                .asInt())
        .isZero();
    String upTo = dry.get("up_to").asString();
    assertThat(delete(R + "?filter=shut%2F%23&up_to=" + upTo).json().get("messages").asInt())
        .isEqualTo(3);
    assertThat(get(R).get("retained").get(0).get("topic").asString()).isEqualTo("open/b");
    delete(R).problem(400, 400);
  }
}
