package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.connection.MqttAdministration;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.http.Routes;
import io.blipmq.gateway.http.api.Api;
import io.blipmq.gateway.mqtt.MqttProtocol;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import tools.jackson.databind.JsonNode;

/** What API keys permit over HTTP. */
@ParameterizedClass
@EnumSource(DeliveryPath.class)
final class HttpPermissionsIT {
  private static final String T = "/api/v1/topics/";
  private static final String[] ALL = bearer("all");
  private static final String[] SOME = bearer("some");
  private static final String[] BOSS = bearer("boss");

  private final KeyRing keys =
      new KeyRing()
          .with("some", List.of("in/#"), List.of("out/#"))
          .withManager("boss", List.of(), List.of())
          .withAnonymous(List.of("in/#"), List.of());
  private final RunningGateway server;
  private final HttpPeer http;

  HttpPermissionsIT(DeliveryPath path) {
    server =
        RunningGateway.with(
            path,
            keys,
            config ->
                config.with(
                    Listener.fixed(config.listeners().getFirst().bind(), "http")
                        .withAnonymous(true)));
    http = new HttpPeer(server.port());
  }

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private static String[] bearer(String key) {
    return new String[] {"Authorization", "Bearer " + key};
  }

  private void refused(String method, String path, String body, String... headers) {
    assertThat(http.send(method, path, body, headers).problem(403, 403).get("type").asString())
        .isEqualTo("urn:blipmq:error:not-permitted");
  }

  @Test
  void publishesToWhatIsPermitted() {
    http.post(T + "in%2Fa/messages", "x", SOME).expect(200);
    assertThat(
            http.post(T + "out%2Fa/messages", "x", SOME).problem(403, 403).get("detail").asString())
        .isEqualTo("some may not publish to out/a; use an API key with that permission");
    String[] batch = {"Authorization", "Bearer some", "Content-Type", "application/x-ndjson"};
    refused("POST", T + "out%2Fa/messages", "{\"payload\":\"x\"}\n{\"payload\":\"y\"}", batch);
    assertThat(server.gateway().stats().notPermitted()).isEqualTo(2);
    assertThat(server.broker().awakeTopics()).hasSize(1);
  }

  @Test
  void eachLineOfABatchForManyTopicsNeedsItsPermission() {
    String permitted = HttpManyTopicsIT.line("in/a", "x");
    String body = permitted + HttpManyTopicsIT.line("out/a", "x") + permitted;
    assertThat(HttpManyTopicsIT.statuses(http.post("/api/v1/messages", body, SOME).expect(207)))
        .containsExactly(200, 403, 200);
    refused("POST", "/api/v1/messages", body, BOSS);
    assertThat(server.gateway().stats().notPermitted()).isEqualTo(2);
    assertThat(server.broker().awakeTopics()).hasSize(1);
  }

  @Test
  void readsWhatIsPermitted() {
    http.post(T + "out%2Fa/messages", "seen", ALL).expect(200);
    http.post(T + "in%2Fa/messages", "hidden", ALL).expect(200);
    String earliest = "/messages?from=earliest&wait=0s";
    assertThat(http.get(T + "out%2F%23" + earliest, SOME).payloads()).containsExactly("seen");
    for (String pattern : List.of("in%2Fa", "%23", "%2B%2Fa", "%24dlq%2Fout%2Fa%2Fg")) {
      refused("GET", T + pattern + earliest, "", SOME);
      refused("POST", T + pattern + "/receive?group=g", "", SOME);
      assertThat(http.send("HEAD", T + pattern + earliest, "", SOME).status()).isEqualTo(403);
    }
  }

  @Test
  void eventsAreOfWhatIsPermitted() throws Exception {
    String[] events = {"Authorization", "Bearer some", "Accept", "text/event-stream"};
    refused("GET", T + "%23/messages", "", events);
    var answer =
        http.client()
            .send(
                http.request("GET", T + "out%2Fa/messages", "", events),
                HttpResponse.BodyHandlers.ofInputStream());
    try (var body = answer.body()) {
      assertThat(answer.statusCode()).isEqualTo(200);
      http.post(T + "out%2Fa/messages", "seen", ALL).expect(200);
      var lines = new BufferedReader(new InputStreamReader(body, StandardCharsets.UTF_8)).lines();
      assertThat(lines.filter(line -> line.startsWith("data: ")).findFirst().orElseThrow())
          .contains("seen");
    }
  }

  @Test
  void aReceiptIsNoPermission() {
    http.send("PUT", T + "in%2Fa/groups/g", "", ALL).expect(204);
    http.post(T + "in%2Fa/messages", "x", ALL).expect(200);
    List<String> receipts = http.post(T + "in%2Fa/receive?group=g", "", ALL).receipts();
    String body = "{\"receipts\":[\"" + receipts.getFirst() + "\"]}";
    refused("POST", T + "in%2Fa/ack", body, SOME);
    refused("POST", T + "in%2Fa/nack", body, SOME);
    http.post(T + "in%2Fa/ack", body, ALL).expect(200);
  }

  @Test
  void managesIfThatIsPermitted() {
    for (String[] managed :
        new String[][] {
          {"PUT", T + "in%2Fa"},
          {"PATCH", T + "in%2Fa"},
          {"GET", T + "in%2Fa"},
          {"GET", "/api/v1/topics"},
          {"GET", "/api/v1/stats"},
          {"GET", "/api/v1/history"},
          {"GET", "/api/v1/sessions"},
          {"DELETE", "/api/v1/sessions/none"},
          {"GET", "/api/v1/bans"},
          {"PUT", "/api/v1/bans/user:none"},
          {"DELETE", "/api/v1/bans/user:none"},
          {"GET", "/api/v1/retained"},
          {"DELETE", "/api/v1/retained"},
          {"DELETE", "/api/v1/retained/none"},
          {"GET", "/api/v1/connections"},
          {"DELETE", "/api/v1/connections/0"},
          {"DELETE", "/api/v1/connections?client=none"},
          {"GET", T + "in%2Fa/subscriptions"},
          {"POST", T + "in%2Fa/groups/g/resend"},
          {"POST", T + "in%2Fa/groups/g/pause"},
          {"POST", T + "in%2Fa/groups/g/resume"},
          {"GET", "/api/v1/dead-letters"},
          {"POST", T + "in%2Fa/groups/g/dead-letters/resend"},
          {"POST", T + "in%2Fa/groups/g/dead-letters/discard"},
          {"GET", "/api/v1/delayed"},
          {"GET", T + "in%2Fa/delayed"},
          {"POST", "/api/v1/delayed/0/deliver"},
          {"DELETE", "/api/v1/delayed/0"},
          {"POST", T + "in%2Fa/purge"},
          {"DELETE", T + "in%2Fa"},
        }) {
      refused(managed[0], managed[1], "", SOME);
      assertThat(http.send(managed[0], managed[1], "", BOSS).status()).isNotEqualTo(403);
    }
    refused("GET", "/api/v1/live", "", SOME);
    http.send("PUT", T + "in%2Fa/groups/g", "", ALL).expect(204);
    http.send("PUT", T + "out%2Fa/groups/g", "", SOME).expect(204);
    assertThat(http.get("/api/v1/groups", SOME).expect(200).json().findValuesAsString("topic"))
        .containsExactly("out/a");
    refused("DELETE", T + "out%2Fa/groups/g", "", SOME);
    refused("PUT", T + "in%2Fa/groups/g", "", BOSS);
  }

  @Test
  void aWatcherSeesFiguresButNoMessagesAndChangesNothing() {
    Principal watcher =
        new Principal("watcher", Permissions.of(List.of(), List.of(), false).withWatch(true));
    try (RunningGateway watched = RunningGateway.with(keys.withoutKey(watcher), config -> config);
        HttpPeer peer = new HttpPeer(watched.port());
        MqttPeer device = MqttPeer.keyed(watched.port(), 4, "all", "device", true)) {
      device.publish(3, "t", 77, "", "secret").next();
      String[] later = {
        "Authorization",
        "Bearer all",
        "Blipmq-Delay-Ms",
        "1h",
        "Blipmq-Key",
        "secret",
        "Blipmq-Header-H",
        "secret"
      };
      peer.post(T + "t/messages", "secret", later).expect(200);
      peer.send("PUT", T + "t/groups/t", "", ALL).expect(204);
      String schedule =
          "{\"cron\":\"@daily\",\"topic\":\"t\",\"message\":{\"payload\":\"secret\"}}";
      peer.send("PUT", "/api/v1/schedules/t", schedule, ALL).expect(200);

      MqttAdministration mqtt = new MqttProtocol(MqttConfig.defaults()).administration();
      for (Routes.Route route : Api.routes(HttpConfig.defaults(), mqtt, List.of()).all()) {
        String path =
            route.template().replace("/messages/{id}", "/messages/0:0").replaceAll("\\{\\w+}", "t");
        String method = route.method().name();
        if (path.endsWith("/events")) {
          peer.get(path + "?topics=t").problem(403, 403);
        } else if (!method.equals("GET")
            || path.endsWith("/messages")
            || path.contains("/backups")) {
          assertThat(peer.send(method, path, "").status()).as(method + path).isEqualTo(403);
        } else {
          HttpPeer.Answer figures = path.endsWith("/live") ? peer.event(path) : peer.get(path);
          assertThat(figures.expect(200).body()).as(path).doesNotContain("\"secret\"");
        }
      }
      peer.get("/api/v1/delayed?key=secret").problem(403, 403);
    }
  }

  @Test
  void aManagerSeesNoPayloadsOfDelayedMessages() {
    String[] later = {"Authorization", "Bearer all", "Blipmq-Delay-Ms", "600000"};
    http.post(T + "in%2Fa/messages", "secret", later).expect(200);
    for (String path : List.of("/api/v1/delayed", T + "in%2Fa/delayed")) {
      JsonNode shown = http.get(path, BOSS).expect(200).json().get("delayed").get(0);
      assertThat(shown.get("topic").asString()).isEqualTo("in/a");
      assertThat(shown.has("payload")).isFalse();
      assertThat(http.get(path, ALL).json().get("delayed").get(0).get("payload").asString())
          .isEqualTo("secret");
    }
  }

  @Test
  void aReaderSeesTheFilterOfItsGroup() {
    String group = T + "out%2Fa/groups/g";
    http.send("PUT", group, "", SOME).expect(204);
    assertThat(http.get(group, SOME).json().has("filter")).isFalse();
    http.send("PUT", group, "{\"filter\":\"key == 'eu'\"}", SOME).expect(204);
    assertThat(http.get(group, SOME).json().get("filter").asString()).isEqualTo("key == 'eu'");
  }

  @Test
  void aReaderMayCreateAndMoveItsGroup() {
    http.send("PUT", T + "out%2Fa/groups/g", "", SOME).expect(204);
    http.post(T + "out%2Fa/groups/g/seek", "{\"from\":\"earliest\"}", SOME).expect(204);
    refused("PUT", T + "in%2Fa/groups/g", "", SOME);
    refused("POST", T + "in%2Fa/groups/g/seek", "{\"from\":\"earliest\"}", SOME);
  }

  @Test
  void withoutAKeyItIsWhatTheAnonymousMay() {
    try (HttpPeer open = new HttpPeer(server.gateway().addresses().get(1).getPort())) {
      open.post(T + "in%2Fa/messages", "x").expect(200);
      open.post(T + "out%2Fa/messages", "x").problem(403, 403);
      open.post(T + "out%2Fa/messages", "x", ALL).expect(200);
      open.get(T + "out%2Fa/messages?wait=0s", SOME).expect(200);
      open.post(T + "in%2Fa/messages", "x", bearer("wrong")).problem(401, 401);
    }
  }

  @Test
  void cancelsAndRetriesOnlyInGroupsThatItMayRead() {
    for (String pattern : List.of("in%2Fa", "out%2Fa")) {
      http.send("PUT", T + pattern + "/groups/g", "", ALL).expect(204);
      http.post(T + pattern + "/messages", "x", ALL).expect(200);
    }
    http.send("PUT", T + "%2B%2Fa/groups/wide", "", ALL).expect(204);
    String jobs = T + "out%2Fa/messages";
    String[] later = {"Authorization", "Bearer all", "Blipmq-Delay-Ms", "600000"};
    String delayed = http.post(jobs, "x", later).expect(200).json().get("id").asString();
    for (String verb : List.of("/retry", "/cancel")) {
      refused("POST", T + "in%2Fa/messages/0:0" + verb + "?group=g", "", SOME);
      refused("POST", jobs + "/0:0" + verb, "", SOME);
      refused("POST", jobs + "/" + delayed + verb + "?group=g", "", SOME);
      assertThat(http.get(jobs + "/0:0?group=g", SOME).body()).contains("waiting");
      http.post(jobs + "/0:0" + verb + "?group=g", "", SOME).expect(200);
    }
    assertThat(http.get(jobs + "/0:0?group=g", SOME).body()).contains("dropped");
  }
}
