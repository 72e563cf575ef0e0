package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** API keys that are added and revoked while the daemon runs, and what is left of them after it. */
final class KeysIT {
  private static final String SENSOR =
      "{\"name\":\"sensor-7\",\"publish\":[\"sensors/7/#\"],\"subscribe\":[\"commands/7/#\"]}";

  @TempDir Path folder;

  private BlipServer start(Map<String, String> more) throws Exception {
    Map<String, String> options = new HashMap<>();
    options.put("server.port", "0");
    options.put("metrics.enabled", "false");
    options.put("wal.path", folder.resolve("wal").toString());
    options.putAll(more);
    return BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), options));
  }

  private static Map<String, String> root() {
    return Map.of("auth.allowed_api_keys", "root");
  }

  private static String add(ApiClient client, String key) throws Exception {
    return client.call(200, "POST", "keys", key).get("key").asString();
  }

  private static void publishes(BlipServer server, String key, int status) throws Exception {
    new ApiClient(server.port(), key).call(status, "POST", "topics/sensors%2F7%2Ft/messages", "x");
  }

  @Test
  @Tag("slow")
  void onlyMemoryLimitsTheKeysOfAFleet() throws Exception {
    var options = Map.of("auth.allowed_api_keys", "root", "queues.memory_limit_bytes", "2097152");
    String crowd = "\"" + "x".repeat(1_000) + "\",";
    String large = "{\"name\":\"large\",\"publish\":[" + crowd.repeat(60) + "\"x\"]}";
    String last = "";
    try (BlipServer server = start(options)) {
      ApiClient root = new ApiClient(server.port(), "root");
      add(root, large);
      root.call(204, "DELETE", "keys/large", "");
      for (int device = 1_000; device < 2_100; device++) {
        last = add(root, SENSOR.replace("sensor-7", "device-" + device));
      }
    }
    try (BlipServer server = start(options)) {
      ApiClient root = new ApiClient(server.port(), "root");
      publishes(server, last, 200);
      assertThat(root.get("keys?after=device-1500&limit=2").get("next").asString())
          .isEqualTo("device-1502");
      assertThat(root.get("keys?after=device-2098").findValuesAsString("name"))
          .containsExactly("device-2099", "key-1");
      assertThat(root.call(429, "POST", "keys", large).get("detail").asString())
          .contains("no memory for API key large", "1048576 allowed", "memory_limit_bytes");
    }
  }

  @Test
  void aKeyToWatchSeesFiguresAlsoAfterARestart() throws Exception {
    String key;
    try (BlipServer server = start(root())) {
      key = add(new ApiClient(server.port(), "root"), "{\"name\":\"wall\",\"watch\":true}");
    }
    try (BlipServer server = start(root())) {
      ApiClient wall = new ApiClient(server.port(), key);
      for (String path : List.of("stats", "broker", "journal", "connectors")) {
        wall.call(200, "GET", path, "");
      }
      wall.call(403, "GET", "settings", "");
      wall.call(403, "GET", "keys", "");
      wall.call(403, "POST", "keys", "{\"name\":\"other\",\"watch\":true}");
      publishes(server, key, 403);
    }
  }

  @Test
  void aTokenSurvivesARestartButNotANewKeyOfTheSameName() throws Exception {
    String read = "topics/commands%2F7/messages?wait=0s";
    String token;
    try (BlipServer server = start(root())) {
      ApiClient sensor =
          new ApiClient(server.port(), add(new ApiClient(server.port(), "root"), SENSOR));
      token =
          sensor
              .call(200, "POST", "tokens", "{\"topics\":[\"commands/7\"]}")
              .get("token")
              .asString();
    }
    try (BlipServer server = start(root())) {
      assertThat(new ApiClient(server.port(), token).get(read).get("messages")).isEmpty();
      ApiClient root = new ApiClient(server.port(), "root");
      root.call(204, "DELETE", "keys/sensor-7", "");
      add(root, SENSOR);
      new ApiClient(server.port(), token).call(401, "GET", read, "");
    }
  }

  @Test
  void anAddedKeyMayWhatItWasGiven() throws Exception {
    try (BlipServer server = start(root())) {
      ApiClient root = new ApiClient(server.port(), "root");
      JsonNode added = root.call(200, "POST", "keys", SENSOR);
      String key = added.get("key").asString();
      assertThat(key).matches("blipmq_[A-Za-z0-9_-]{43}");
      assertThat(added.get("until_restart").asBoolean()).isFalse();

      publishes(server, key, 200);
      ApiClient sensor = new ApiClient(server.port(), key);
      sensor.call(403, "POST", "topics/other/messages", "x");
      sensor.call(403, "GET", "keys", "");

      assertThat(root.get("keys").toString())
          .isEqualTo(
              "{\"keys\":[{\"name\":\"key-1\",\"publish\":[\"#\"],"
                  + "\"subscribe\":[\"#\",\"$SYS/#\",\"$dlq/#\"],\"manage\":true,\"watch\":true,"
                  + "\"configured\":true},{\"name\":\"sensor-7\",\"publish\":[\"sensors/7/#\"],"
                  + "\"subscribe\":[\"commands/7/#\"],\"manage\":false,\"watch\":false,\"configured\":false}]}");
      assertThat(root.get("keys/sensor-7/check?action=publish&topic=sensors%2F7").toString())
          .isEqualTo("{\"allowed\":true,\"because\":\"sensor-7 may publish to sensors/7/#\"}");
      assertThat(root.get("keys/sensor-7/check?action=subscribe&topic=%23").get("allowed"))
          .hasToString("false");
      root.call(404, "GET", "keys/none/check?action=manage", "");
      root.call(400, "GET", "keys/sensor-7/check", "");
    }
  }

  @Test
  void aRevokedKeyIsDisconnectedInEveryProtocol() throws Exception {
    try (BlipServer server = start(root())) {
      ApiClient root = new ApiClient(server.port(), "root");
      String key = add(root, SENSOR);
      try (RawClient frames = RawClient.greeted(server.port());
          RawClient other = RawClient.greeted(server.port());
          RawClient events = new RawClient(server.port());
          RawClient mqtt = new RawClient(server.port())) {
        assertThat(frames.auth(key).type()).isEqualTo(RawClient.ACK);
        assertThat(other.auth("root").type()).isEqualTo(RawClient.ACK);
        events.write(
            "GET /api/v1/topics/commands%2F7%2Fa/messages HTTP/1.1\r\nHost: x\r\n"
                + "Accept: text/event-stream\r\nAuthorization: Bearer "
                + key
                + "\r\n\r\n");
        assertThat(events.readText(15)).isEqualTo("HTTP/1.1 200 OK");
        mqtt.write(connect(key));
        assertThat(mqtt.readText(4).charAt(3)).as("CONNACK").isEqualTo('\0');

        root.call(204, "DELETE", "keys/sensor-7", "");

        assertThat(frames.ended()).isTrue();
        events.readToEnd();
        mqtt.readToEnd();
        assertThat(other.ping().correlation()).isEqualTo(6);
      }
      publishes(server, key, 401);
      root.call(404, "DELETE", "keys/sensor-7", "");
      root.call(409, "DELETE", "keys/key-1", "");
    }
  }

  /** MQTT 3.1.1 with a clean session, client identifier "c", and the key as its password. */
  private static String connect(String key) {
    String fields = "\0\4MQTT\4\302\0\0\0\1c\0\1u\0" + (char) key.length() + key;
    return "\20" + (char) fields.length() + fields;
  }

  @Test
  void aRestartBringsBackWhatWasAddedAndNotWhatWasRevoked() throws Exception {
    Map<String, String> environment =
        Map.of(
            "BLIPMQ_SERVER_PORT", "0",
            "BLIPMQ_METRICS_ENABLED", "false",
            "BLIPMQ_AUTH_ALLOWED_API_KEYS", "root",
            "BLIPMQ_WAL_PATH", folder.resolve("wal").toString());
    String kept;
    String revoked;
    try (ServerProcess process = ServerProcess.start(folder, environment)) {
      ApiClient root = new ApiClient(port(process), "root");
      kept = add(root, SENSOR);
      revoked = add(root, "{\"name\":\"guest\",\"publish\":[\"#\"]}");
      root.call(204, "DELETE", "keys/guest", "");
      process.signal("KILL");
      process.exitCode();
    }
    try (ServerProcess process = ServerProcess.start(folder, environment)) {
      int port = port(process);
      new ApiClient(port, kept).call(200, "POST", "topics/sensors%2F7/messages", "x");
      new ApiClient(port, revoked).call(401, "POST", "topics/sensors%2F7/messages", "x");
    }
    try (Stream<Path> files = Files.walk(folder)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(new String(Files.readAllBytes(file), StandardCharsets.ISO_8859_1))
            .as("%s", file)
            .doesNotContain(kept, revoked);
      }
    }
  }

  private static int port(ServerProcess process) throws IOException {
    String listen = ServerProcess.value(process.event("started"), "listen");
    return Integer.parseInt(listen.substring(listen.lastIndexOf(':') + 1));
  }

  @Test
  void neitherLocksEverybodyOutNorLetsEverybodyIn() throws Exception {
    try (BlipServer server = start(Map.of())) {
      JsonNode refusal = new ApiClient(server.port(), "").call(409, "POST", "keys", SENSOR);
      assertThat(refusal.get("detail").asString()).contains("set auth.allowed_api_keys");
    }
    String boss;
    try (BlipServer server = start(root())) {
      ApiClient root = new ApiClient(server.port(), "root");
      boss = add(root, "{\"name\":\"boss\",\"manage\":true,\"publish\":[\"#\"]}");
    }
    // The configuration has lost its keys.
    try (BlipServer server = start(Map.of())) {
      publishes(server, "root", 401);
      publishes(server, boss, 200);
      new ApiClient(server.port(), "").call(401, "GET", "topics", "");
      ApiClient client = new ApiClient(server.port(), boss);
      assertThat(client.call(409, "DELETE", "keys/boss", "").get("detail").asString())
          .contains("the last API key");
    }
  }

  @Test
  void nobodyGivesWhatHeHasNot() throws Exception {
    try (BlipServer server = start(root())) {
      ApiClient root = new ApiClient(server.port(), "root");
      String boss = add(root, "{\"name\":\"boss\",\"manage\":true,\"publish\":[\"a/#\"]}");
      ApiClient client = new ApiClient(server.port(), boss);
      client.call(403, "POST", "keys", "{\"name\":\"x\",\"publish\":[\"#\"]}");
      client.call(403, "POST", "keys", "{\"name\":\"x\",\"subscribe\":[\"a/b\"]}");
      client.call(200, "POST", "keys", "{\"name\":\"x\",\"publish\":[\"a/b\"],\"manage\":true}");
    }
  }

  @Test
  void refusesWhatIsNoKey() throws Exception {
    try (BlipServer server = start(root())) {
      ApiClient root = new ApiClient(server.port(), "root");
      for (String body :
          List.of(
              "{}",
              "{\"name\":\"key-9\"}",
              "{\"name\":\"a b\"}",
              "{\"name\":\"a\",\"publish\":\"#\"}",
              "{\"name\":\"a\",\"publish\":[\"#/a\"]}",
              "{\"name\":\"a\",\"manage\":1}",
              "{\"name\":\"a\",\"digest\":\"00\"}")) {
        root.call(400, "POST", "keys", body);
      }
      add(root, "{\"name\":\"a\"}");
      root.call(409, "POST", "keys", "{\"name\":\"a\"}");
      assertThat(root.get("keys?limit=1").get("next").asString()).isEqualTo("a");
    }
  }

  @Test
  void withoutAJournalAKeyLivesUntilTheRestart() throws Exception {
    Map<String, String> options = Map.of("auth.allowed_api_keys", "root", "wal.enabled", "false");
    String key;
    try (BlipServer server = start(options)) {
      JsonNode added = new ApiClient(server.port(), "root").call(200, "POST", "keys", SENSOR);
      assertThat(added.get("until_restart").asBoolean()).isTrue();
      key = added.get("key").asString();
      publishes(server, key, 200);
    }
    try (BlipServer server = start(options)) {
      publishes(server, key, 401);
    }
  }
}
