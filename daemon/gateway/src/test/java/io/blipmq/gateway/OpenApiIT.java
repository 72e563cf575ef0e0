package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.networknt.schema.Error;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.blipmq.core.ActivityHistory;
import io.blipmq.gateway.connection.MqttAdministration;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import io.blipmq.gateway.connection.config.HttpConfig;
import io.blipmq.gateway.connection.config.MqttConfig;
import io.blipmq.gateway.http.Routes;
import io.blipmq.gateway.http.api.Api;
import io.blipmq.gateway.mqtt.MqttProtocol;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * The description that the broker serves, against what it does: the same operations, and every
 * answer as its schema says.
 */
final class OpenApiIT {
  private static final String T = "/api/v1/topics/t";
  private static final MqttAdministration MQTT =
      new MqttProtocol(MqttConfig.defaults()).administration();
  private static final String LINES = "application/x-ndjson";

  private final RunningGateway server = RunningGateway.start();
  private final HttpPeer http = new HttpPeer(server.port());
  private final JsonNode document = http.get("/api/v1/openapi.json").expect(200).json();

  /** What has been called, by its id. */
  private final Set<String> called = new TreeSet<>();

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  @Test
  void describesTheRoutesThatThereAreAndNoOthers() {
    Set<String> described = new TreeSet<>();
    document
        .get("paths")
        .properties()
        .forEach(path ->
            path.getValue()
                .propertyNames()
                .forEach(method -> {
                  if (!method.equals("parameters") && !ofDaemon(path.getValue().get(method))) {
                    described.add(method.toUpperCase(Locale.ROOT) + " " + path.getKey());
                  }
                }));
    Set<String> routed = new TreeSet<>();
    for (Routes.Route route : Api.routes(HttpConfig.defaults(), MQTT, List.of()).all()) {
      routed.add(route.method() + " " + route.template());
    }
    assertThat(described).isEqualTo(routed);
  }

  @Test
  void isAValidSchemaThroughout() {
    document
        .get("components")
        .get("schemas")
        .propertyNames()
        .forEach(name -> assertThat(schema("#/components/schemas/" + name)).isNotNull());
  }

  @Test
  void everyOperationAnswersAsDescribed() {
    call("openapi.json", "get", "/api/v1/openapi.json", http.get("/api/v1/openapi.json"));
    topics();
    messages();
    subscriptions();
    backups();
    delayed();
    schedules();
    call("stats", "get", "/api/v1/stats", http.get("/api/v1/stats"));
    call("token", "post", "/api/v1/tokens", http.post("/api/v1/tokens", "{\"topics\":[\"t\"]}"));
    explain();
    operations();
    mqtt();
    lookup();
    manyTopics();
    bans();
    String results = "/api/v1/topics/results%2Ft";
    http.post(results + "/messages", "x");
    call(
        "results",
        "delete",
        "/api/v1/topics/{topic}/results",
        http.send("DELETE", results + "/results?key=k", ""));
    call("topic", "delete", "/api/v1/topics/{topic}", http.send("DELETE", T + "?dry_run=true", ""));
    call("topic", "delete", "/api/v1/topics/{topic}", http.send("DELETE", T, ""));
    assertThat(called).isEqualTo(described());
  }

  private void bans() {
    String one = "/api/v1/bans/{login}";
    call("ban", "put", one, http.send("PUT", "/api/v1/bans/user:a?duration_ms=60000&reason=r", ""));
    call("bans", "get", "/api/v1/bans", http.get("/api/v1/bans"));
    call("ban", "delete", one, http.send("DELETE", "/api/v1/bans/user:a", ""));
  }

  private void manyTopics() {
    String path = "/api/v1/messages";
    String line = HttpManyTopicsIT.line("t", "x");
    call("publishToTopics", "post", path, http.post(path + "?ids=true", line).expect(200));
    call("publishToTopics", "post", path, http.post(path, line + "{}").expect(207));
  }

  private void lookup() {
    http.post(T + "/messages", "x", "Blipmq-Key", "k").expect(200);
    String items =
        "{'items':[{'topic':'t','key':'k'},{'topic':'u','id':'0:0'},{'topic':'t','id':'?'}]}";
    call("lookup", "post", "/api/v1/lookup", http.post("/api/v1/lookup", items.replace('\'', '"')));
  }

  @Test
  void messagesWithoutTheirPayloadsAreAsDescribed() {
    Principal principal = new Principal("onlooker", Permissions.ALL, true, false);
    String messages = "/api/v1/topics/{topic}/messages";
    try (RunningGateway closed =
            RunningGateway.with(Authenticator.OPEN.withoutKey(principal), config -> config);
        HttpPeer peer = new HttpPeer(closed.port())) {
      peer.post(T + "/messages", "x").expect(200);
      peer.post(T + "/messages", "x", "Blipmq-Delay-Ms", "30000").expect(200);
      for (String question : List.of("before=", "from=earliest")) {
        JsonNode page = call(question, "get", messages, peer.get(T + "/messages?" + question));
        assertThat(page.get("messages").get(0).has("payload")).isFalse();
      }
      JsonNode delayed =
          call("delayed", "get", "/api/v1/delayed", peer.get("/api/v1/delayed")).get("delayed");
      assertThat(delayed.get(0).has("payload")).isFalse();
    }
  }

  private void operations() {
    HttpPeer.Answer live = http.event("/api/v1/live?topic=t");
    call("live", "get", "/api/v1/live", live);
    call("live", "get", "/api/v1/live", http.event("/api/v1/live?limit=1"));
    http.post("/api/v1/topics/followed/messages", "x").expect(200);
    call(
        "follow",
        "get",
        "/api/v1/events",
        http.event("/api/v1/events?topics=followed&from=earliest"));
    server.advance(ActivityHistory.STEP);
    server.advance(ActivityHistory.STEP);
    call("history", "get", "/api/v1/history", http.get("/api/v1/history"));
    String connections = "/api/v1/connections";
    try (MqttPeer peer = MqttPeer.five(server.port(), "one")) {
      JsonNode page = call("connections", "get", connections, http.get(connections));
      String id = page.get("connections").get(1).get("id").asString();
      String one = connections + "/{connection}";
      call("connection", "delete", one, http.send("DELETE", connections + "/" + id, ""));
      peer.expectClosed();
    }
    try (MqttPeer peer = MqttPeer.five(server.port(), "two")) {
      call("client", "delete", connections, http.send("DELETE", connections + "?client=two", ""));
      peer.expectClosed();
    }
  }

  private void mqtt() {
    String sessions = "/api/v1/sessions";
    String retained = "/api/v1/retained";
    try (MqttPeer peer = MqttPeer.five(server.port(), "one", false, "1100000064")) {
      peer.subscribe("x", "01");
      peer.publish(3, "x", 77, "", "21");
      call("sessions", "get", sessions, http.get(sessions));
      call("session", "delete", sessions + "/{client}", http.send("DELETE", sessions + "/one", ""));
    }
    call("retained", "get", retained, http.get(retained));
    call("retained", "delete", retained, http.send("DELETE", retained + "?filter=y", ""));
    call("retained", "delete", retained + "/{topic}", http.send("DELETE", retained + "/x", ""));
  }

  private void topics() {
    String topic = "/api/v1/topics/{topic}";
    String options =
        "{\"partitions\":1,\"retention\":{\"messages\":9},\"default_ttl_ms\":60000,"
            + "\"when_full\":\"evict_oldest\",\"capacity\":9,\"overflow\":\"drop_new\"}";
    call("topic", "put", topic, http.send("PUT", T, options));
    call("topic", "put", topic, http.send("PUT", T, "{\"partitions\":2}"), 409);
    call("topic", "patch", topic, http.send("PATCH", T, "{\"retention\":null}"));
    call("topic", "patch", topic, http.send("PATCH", "/api/v1/topics/none", "{}"), 404);
    call("preview", "post", topic + "/preview", http.post(T + "/preview", options));
    JsonNode shown = call("topic", "get", topic, http.get(T));
    assertThat(shown.has("retention")).isFalse();
    assertThat(shown.get("default_ttl_ms").asInt()).isEqualTo(60_000);
    call("topic", "get", topic, http.get("/api/v1/topics/none"), 404);
    http.send("PUT", "/api/v1/topics/u", "").expect(200);
    JsonNode page = call("topics", "get", "/api/v1/topics", http.get("/api/v1/topics?limit=1"));
    assertThat(page.get("next").asString()).isEqualTo("t");
    JsonNode next =
        call("topics", "get", "/api/v1/topics", http.get("/api/v1/topics?after=t&prefix=u"));
    assertThat(next.get("topics").get(0).get("topic").asString()).isEqualTo("u");
    assertThat(next.has("next")).isFalse();
  }

  private void messages() {
    String messages = "/api/v1/topics/{topic}/messages";
    http.send("PUT", T + "/groups/g", "").expect(204);
    call("publish", "post", messages, http.post(T + "/messages", "x", "Blipmq-Key", "k"));
    call(
        "publish",
        "post",
        messages,
        http.post(
            T + "/messages",
            "{\"payload\":\"y\",\"headers\":{\"a\":\"b\"}}",
            "Content-Type",
            LINES));
    call("publish", "post", messages, http.post(T + "/messages", "", "Content-Type", LINES), 400);
    call("status", "get", messages + "/{id}", http.get(T + "/messages/0:0"));
    http.send("PUT", "/api/v1/topics/limited/groups/g", "{\"max_running\":1}").expect(204);
    call(
        "cancel",
        "post",
        messages + "/{id}/cancel",
        http.post("/api/v1/topics/limited/messages/0:0/cancel", ""));
    call(
        "retry",
        "post",
        messages + "/{id}/retry",
        http.post("/api/v1/topics/limited/messages/0:0/retry", ""));
    http.send("DELETE", "/api/v1/topics/limited", "").expect(204);
    HttpPeer.Answer got = http.post(T + "/receive?group=g&wait=20s", "");
    String receive = "/api/v1/topics/{topic}/receive";
    call("receive", "post", receive, got);
    call("receive", "post", receive, http.post(T + "/receive?group=%2F", ""), 400);
    call("read", "get", messages, http.get(T + "/messages?from=earliest"));
    call("browse", "get", messages, http.get(T + "/messages?before=&text=X"));
    List<String> receipts = got.receipts();
    for (String part : List.of("/jobs", "/attempts")) {
      call(
          part,
          "get",
          "/api/v1/topics/{topic}/groups/{group}" + part,
          http.get(T + "/groups/g" + part));
    }
    call(
        "extend",
        "post",
        "/api/v1/topics/{topic}/extend",
        http.settle(T + "/extend", receipts, ""));
    call(
        "ack",
        "post",
        "/api/v1/topics/{topic}/ack",
        http.settle(T + "/ack", receipts.subList(0, 1), ""));
    call(
        "nack",
        "post",
        "/api/v1/topics/{topic}/nack",
        http.settle(T + "/nack", receipts, ",\"dead_letter\":true"));
  }

  private void subscriptions() {
    String group = "/api/v1/topics/{topic}/groups/{group}";
    String g = T + "/groups/g";
    call("list", "get", "/api/v1/topics/{topic}/subscriptions", http.get(T + "/subscriptions"));
    call(
        "group",
        "put",
        group,
        http.send("PUT", T + "/groups/h", "{\"from\":\"earliest\",\"filter\":\"key=='k'\"}"));
    assertThat(http.post(T + "/receive?group=h&wait=20s&filter=key%3D%3D'k'", "").payloads())
        .containsExactly("x");
    call("seek", "post", group + "/seek", http.post(g + "/seek", "{\"from\":\"offset:1\"}"));
    assertThat(http.post(T + "/receive?group=g&wait=20s", "").payloads()).containsExactly("y");
    call("seek", "post", group + "/seek", http.post(g + "/seek", "{}"), 400);
    call(
        "seek",
        "post",
        group + "/seek",
        http.post(T + "/groups/none/seek", "{\"from\":\"latest\"}"),
        410);
    call(
        "seek",
        "post",
        group + "/seek",
        http.post(g + "/seek?dry_run=true", "{\"from\":\"earliest\"}"));
    String letters = group + "/dead-letters";
    call("letters", "get", "/api/v1/dead-letters", http.get("/api/v1/dead-letters"));
    call(
        "one letter",
        "post",
        letters + "/resend",
        http.post(g + "/dead-letters/resend?dry_run=true", "{\"letters\":[\"0:0\"]}"));
    call("resend", "post", group + "/resend", http.post(g + "/resend", ""));
    call("discard", "post", letters + "/discard", http.post(g + "/dead-letters/discard", ""));
    call("settings", "get", group, http.get(g));
    call("pause", "post", group + "/pause", http.post(g + "/pause", ""));
    call("groups", "get", "/api/v1/groups", http.get("/api/v1/groups?limit=1"));
    call("resume", "post", group + "/resume", http.post(g + "/resume", ""));
    String purge = "/api/v1/topics/{topic}/purge";
    call("purge", "post", purge, http.post(T + "/purge?dry_run=true", "{\"up_to\":[1]}"));
    call("purge", "post", purge, http.post(T + "/purge", ""));
    call("group", "delete", group, http.send("DELETE", g, ""));
    call("group", "delete", group, http.send("DELETE", g, ""), 410);
  }

  private void backups() {
    String all = "/api/v1/backups";
    try (RunningGateway journaled = RunningGateway.withLog(new CopiedLog());
        HttpPeer peer = new HttpPeer(journaled.port())) {
      JsonNode backup = call("backup", "post", all, peer.post(all, ""));
      String one = all + "/" + backup.get("backup").asString();
      call("backup", "get", all + "/{backup}/files/{file}", peer.get(one + "/files/none"), 404);
      call("backup", "delete", all + "/{backup}", peer.send("DELETE", one, ""));
    }
  }

  private void explain() {
    String topic = "/api/v1/topics/d";
    http.send("PUT", topic + "/groups/g", "").expect(204);
    http.post(topic + "/messages", "x").expect(200);
    HttpPeer.Answer got = http.post(topic + "/receive?group=g&wait=20s", "");
    http.settle(topic + "/nack", got.receipts(), ",\"dead_letter\":true").expect(200);
    JsonNode found = call("explain", "get", "/api/v1/explain", http.get("/api/v1/explain"));
    JsonNode letters = found.get("findings").get(0);
    assertThat(letters.get("code").asString()).isEqualTo("dead-letters");
    JsonNode read = letters.get("actions").get(0);
    assertThat(read.get("method").asString()).isEqualTo("GET");
    http.get(read.get("path").asString()).expect(200);
    for (String question :
        List.of("topic=d", "topic=d&group=g", "topic=d&offset=0", "topic=d&group=g&offset=0")) {
      String path = "/api/v1/explain?" + question;
      assertThat(call(question, "get", "/api/v1/explain", http.get(path)).get("findings"))
          .as(question)
          .isNotEmpty();
    }
    call("memory", "get", "/api/v1/explain", http.get("/api/v1/explain?memory=true"));
    call("file", "get", "/api/v1/explain", http.get("/api/v1/explain?segment=1.wal"), 400);
    call("none", "get", "/api/v1/explain", http.get("/api/v1/explain?topic=none"), 404);
    call("alone", "get", "/api/v1/explain", http.get("/api/v1/explain?offset=1"), 400);
  }

  private void delayed() {
    String later = "{\"payload\":\"z\",\"delay_ms\":30000}";
    for (int i = 0; i < 2; i++) {
      http.post(T + "/messages", later, "Content-Type", LINES).expect(200);
    }
    String all = "/api/v1/delayed";
    JsonNode list = call("delayed", "get", all, http.get(all + "?limit=1"));
    assertThat(list.has("next")).isTrue();
    JsonNode waiting =
        call("delayed", "get", "/api/v1/topics/{topic}/delayed", http.get(T + "/delayed"))
            .get("delayed");
    String first = all + "/" + waiting.get(0).get("id");
    String second = all + "/" + waiting.get(1).get("id");
    call("deliver", "post", all + "/{id}/deliver", http.post(first + "/deliver", ""));
    call("cancel", "delete", all + "/{id}", http.send("DELETE", second, ""));
    call("cancel", "delete", all + "/{id}", http.send("DELETE", second, ""), 404);
  }

  private void schedules() {
    String all = "/api/v1/schedules";
    String one = all + "/{schedule}";
    String body =
        "{\"cron\":\"@daily\",\"topic\":\"t\",\"message\":{\"payload\":\"x\",\"key\":\"k\"}}";
    call("declare", "put", one, http.send("PUT", all + "/s", body));
    for (String verb : List.of("/run", "/resume", "/pause")) {
      call("schedule", "post", one + verb, http.post(all + "/s" + verb, ""));
    }
    assertThat(call("schedule", "get", one, http.get(all + "/s")).get("paused").asBoolean())
        .isTrue();
    call("schedules", "get", all, http.get(all));
    call("schedule", "delete", one, http.send("DELETE", all + "/s", ""));
    call("schedule", "get", one, http.get(all + "/s"), 404);
  }

  private Set<String> described() {
    Set<String> all = new TreeSet<>();
    for (JsonNode operation : document.findParents("operationId")) {
      if (!ofDaemon(operation)) {
        all.add(operation.get("operationId").asString());
      }
    }
    return all;
  }

  /** Whether the daemon adds it to the table; its own tests hold it to the description. */
  private static boolean ofDaemon(JsonNode operation) {
    return operation.has("tags") && operation.get("tags").toString().contains("daemon");
  }

  private JsonNode call(String what, String method, String path, HttpPeer.Answer answer) {
    assertThat(answer.status()).as(what + ": " + answer.body()).isLessThan(300);
    return call(what, method, path, answer, answer.status());
  }

  /** Checks an answer against what is described for its operation and status. */
  private JsonNode call(
      String what, String method, String path, HttpPeer.Answer answer, int status) {
    answer.expect(status);
    JsonNode operation = document.get("paths").get(path).get(method);
    called.add(operation.get("operationId").asString());
    JsonNode responses = operation.get("responses");
    JsonNode response =
        resolve(responses.optional(String.valueOf(status)).orElse(responses.get("default")));
    assertThat(response).as(what + " " + status).isNotNull();
    if (!response.has("content")) {
      assertThat(answer.body()).isEmpty();
      return answer.body().isEmpty() ? document : answer.json();
    }
    String type = answer.headers().firstValue("content-type").orElseThrow().split(";", -1)[0];
    JsonNode schema = response.get("content").get(type);
    assertThat(schema).as(what + " answers " + type).isNotNull();
    ObjectNode self = ((ObjectNode) schema.get("schema").deepCopy());
    self.set("components", document.get("components"));
    List<Error> errors =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
            .getSchema(self)
            .validate(answer.json());
    assertThat(errors).as(what + ": " + answer.body()).isEmpty();
    return answer.json();
  }

  private JsonNode resolve(JsonNode node) {
    return node.has("$ref") ? document.at(node.get("$ref").asString().substring(1)) : node;
  }

  private Schema schema(String pointer) {
    ObjectNode self = (ObjectNode) document.at(pointer.substring(1)).deepCopy();
    self.set("components", document.get("components"));
    Schema schema =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12).getSchema(self);
    assertThat(new ArrayList<>(schema.validate(self))).isNotNull();
    return schema;
  }
}
