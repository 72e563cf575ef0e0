package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import io.blipmq.connectors.webhook.SigningKey;
import io.blipmq.gateway.connection.auth.Users;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.server.config.ServerConfig;
import io.blipmq.server.operations.DaemonRequests;
import io.blipmq.server.operations.Keys;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/** What the daemon adds to the HTTP API: as it is described, and true. */
final class DaemonRequestsIT {
  @TempDir Path folder;

  private ServerConfig config;
  private BlipServer server;
  private ApiClient client;

  @BeforeEach
  void open() throws Exception {
    Path file = folder.resolve("blipmq.toml");
    Files.writeString(
        file, "[auth]\nallowed_api_keys = [\"hush-hush\"]\n[wal]\nsegment_size_bytes = 1048576\n");
    config =
        ServerConfig.load(
            Optional.of(file),
            Map.of("METRICS_PORT", "0"),
            Map.of("server.port", "0", "wal.path", folder.resolve("wal").toString()));
    server = BlipServer.start(config);
    client = new ApiClient(server.port(), "hush-hush");
  }

  @AfterEach
  void close() {
    server.close();
  }

  /** Checks an answer against the description of its operation. */
  private void check(String method, String path, int status, JsonNode answer) throws Exception {
    JsonNode document = client.get("openapi.json");
    JsonNode operation = document.get("paths").get("/api/v1/" + path).get(method);
    ObjectNode schema =
        (ObjectNode)
            operation
                .get("responses")
                .get(String.valueOf(status))
                .get("content")
                .get("application/json")
                .get("schema")
                .deepCopy();
    schema.set("components", document.get("components"));
    assertThat(
            SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
                .getSchema(schema)
                .validate(answer))
        .as("%s", answer)
        .isEmpty();
  }

  private JsonNode get(String path) throws Exception {
    JsonNode answer = client.get(path);
    check("get", path, 200, answer);
    return answer;
  }

  @Test
  void theDescriptionHasTheseOperations() throws Exception {
    Set<String> described = new TreeSet<>();
    client
        .get("openapi.json")
        .get("paths")
        .properties()
        .forEach(path ->
            path.getValue()
                .properties()
                .forEach(operation -> {
                  if (operation.getValue().has("tags")) {
                    described.add(
                        operation.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey());
                  }
                }));
    Set<String> routed = new TreeSet<>();
    for (Route route :
        new DaemonRequests(
                config, new Keys(config.keys(), Users.NONE), Optional.empty(), Optional.empty())
            .routes()) {
      routed.add(route.method() + " " + route.template());
    }
    assertThat(described).isEqualTo(routed);
  }

  @Test
  void describesTheDaemonAndWhoAsks() throws Exception {
    JsonNode broker = get("broker");
    assertThat(broker.get("listeners").get(0).get("address").asString())
        .isEqualTo("127.0.0.1:" + server.port());
    assertThat(broker.get("journal").get("folder").asString()).endsWith("/wal");
    assertThat(broker.get("journal").get("healthy").asBoolean()).isTrue();
    assertThat(broker.get("you").get("name").asString()).isEqualTo("key-1");
    assertThat(broker.get("keys_required").asBoolean()).isTrue();
  }

  @Test
  void listsConnectorsWithoutTheirSecrets() throws Exception {
    server.close();
    Map<String, String> options =
        Map.of(
            "server.port",
            "0",
            "metrics.port",
            "0",
            "wal.enabled",
            "false",
            "connectors.bridges",
            "name=shop;url=mqtt://127.0.0.1:1;password=hush;out=a/#;out=b",
            "connectors.webhooks",
            "name=crm;topic=c;url=https://crm.example/hush?hush;secret=" + SigningKey.generate());
    server = BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
    client = new ApiClient(server.port(), "");

    JsonNode all = get("connectors").get("connectors");
    assertThat(all.toString()).doesNotContain("hush", "whsec");
    assertThat(all.get(0).get("topics").toString()).isEqualTo("[\"a/#\",\"b\"]");
    assertThat(all.get(0).has("failure")).isTrue();
    assertThat(all.get(1).has("failure")).isFalse();
    String next = client.get("connectors?limit=1").get("next").asString();
    assertThat(client.get("connectors?after=" + next).get("connectors"))
        .containsExactly(all.get(1));
  }

  @Test
  void showsSettingsWithTheirSourceAndNoSecret() throws Exception {
    JsonNode settings = get("settings");
    assertThat(setting(settings, "server.port")).isEqualTo("0 command line command line");
    assertThat(setting(settings, "metrics.port"))
        .isEqualTo("0 environment environment METRICS_PORT");
    assertThat(setting(settings, "wal.segment_size_bytes"))
        .startsWith("1048576 file ")
        .endsWith(":4");
    assertThat(setting(settings, "auth.allowed_api_keys")).startsWith("[1 not shown] file ");
    assertThat(setting(settings, "wal.enabled")).isEqualTo("true default ");
    assertThat(settings.toString()).doesNotContain("hush-hush");
  }

  private static String setting(JsonNode settings, String key) {
    for (JsonNode each : settings.get("settings")) {
      if (each.get("key").asString().equals(key)) {
        return each.get("value").asString()
            + " "
            + each.get("source").asString()
            + " "
            + each.optional("origin").map(JsonNode::asString).orElse("");
      }
    }
    return "no such key";
  }

  @Test
  void showsWhoHoldsWhichSegment() throws Exception {
    client.call(204, "PUT", "topics/jobs/groups/slow", "");
    String large = "x".repeat(300_000);
    for (int i = 0; i < 10; i++) {
      client.call(200, "POST", "topics/jobs/messages", large);
    }
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> !get("journal").get("segments").get(0).get("held_by").isEmpty());
    JsonNode journal = get("journal");
    assertThat(journal.get("segments").get(0).get("held_by").toString())
        .isEqualTo("[{\"topic\":\"jobs\",\"group\":\"slow\"}]");
    assertThat(journal.get("segments").size()).isGreaterThan(1);
    String next = client.get("journal?limit=1").get("next").asString();
    assertThat(client.get("journal?after=" + next).get("segments"))
        .hasSize(journal.get("segments").size() - 1);
  }

  @Test
  void keysAreAsDescribed() throws Exception {
    JsonNode added = client.call(200, "POST", "keys", "{\"name\":\"a\",\"publish\":[\"t\"]}");
    check("post", "keys", 200, added);
    get("keys");
    JsonNode checked = client.get("keys/a/check?action=publish&topic=t");
    check("get", "keys/{name}/check", 200, checked);
  }

  @Test
  void aSingleNodeSaysThatItIsOne() throws Exception {
    assertThat(get("cluster").get("role").asString()).isEqualTo("single");
    client.call(409, "POST", "cluster/leader", "");
    client.call(409, "POST", "cluster/nodes", "{\"name\":\"n2\",\"address\":\"n2:7900\"}");
    client.call(409, "DELETE", "cluster/nodes/n2", "");
  }

  @Test
  void isForThoseWhoManage() throws Exception {
    String key =
        client
            .call(200, "POST", "keys", "{\"name\":\"a\",\"publish\":[\"#\"]}")
            .get("key")
            .asString();
    for (String path :
        new String[] {"broker", "settings", "journal", "keys", "cluster", "connectors"}) {
      new ApiClient(server.port(), key).call(403, "GET", path, "");
      new ApiClient(server.port(), "").call(401, "GET", path, "");
    }
    new ApiClient(server.port(), key).call(403, "DELETE", "keys/a", "");
    new ApiClient(server.port(), key).call(403, "GET", "keys/a/check?action=manage", "");
  }
}
