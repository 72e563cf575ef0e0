package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.PasswordHash;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Logins that may read the same topics use only their own groups, over HTTP, MQTT and Redis. */
final class GroupPermissionsIT {
  private static final String REFUSED = "may not use the group";
  private static final String CONFIG =
      """
      server.port = 0
      metrics.enabled = false
      wal.enabled = false
      auth.allowed_api_keys = ["root"]
      [[auth.key]]
      name = "acme"
      key = "acme"
      publish = ["redis/#"]
      subscribe = ["#", "$dlq/#"]
      groups = ["acme-*"]
      [[auth.key]]
      name = "worker"
      key = "worker"
      subscribe = ["#"]
      groups = ["redis"]
      [[auth.key]]
      name = "lead"
      key = "lead"
      subscribe = ["#"]
      groups = ["acme-*"]
      manage = true
      [[auth.user]]
      name = "anna"
      password_hash = "HASH"
      subscribe = ["#"]
      groups = ["%u-*"]
      """;

  private static BlipServer server;
  private static ApiClient root;
  private static ApiClient acme;

  @BeforeAll
  static void start(@TempDir Path folder) throws Exception {
    String config = CONFIG.replace("HASH", PasswordHash.line("anna", "secret"));
    Path file = Files.writeString(folder.resolve("blipmq.toml"), config);
    server = BlipServer.start(ServerConfig.load(Optional.of(file), Map.of(), Map.of()));
    root = new ApiClient(server.port(), "root");
    acme = new ApiClient(server.port(), "acme");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  @Test
  void http() throws Exception {
    String group = "topics/http/groups/globex-1";
    root.call(204, "PUT", group, "");
    root.call(200, "POST", "topics/http/messages", "news");
    for (String request :
        List.of(
            "GET " + group,
            "GET " + group + "/jobs",
            "PUT " + group,
            "PUT " + group + " {\"max_retries\":0}",
            "POST " + group + "/seek {\"from\":\"latest\"}",
            "POST topics/http/receive?group=globex-1")) {
      String[] words = (request + " ").split(" ", 3);
      assertThat(acme.call(403, words[0], words[1], words[2].strip()).toString()).contains(REFUSED);
    }
    JsonNode taken = root.call(200, "POST", "topics/http/receive?group=globex-1", "");
    String receipts = "{\"receipts\":[" + taken.findValue("receipt") + "]}";
    assertThat(acme.call(200, "POST", "topics/http/ack", receipts).get("unknown")).hasSize(1);
    assertThat(root.call(200, "POST", "topics/http/ack", receipts).get("unknown")).isEmpty();
    acme.call(204, "PUT", "topics/http/groups/acme-1", "");
  }

  @Test
  void listsAndDeletesOnlyTheGroupsThatItMayCreate() throws Exception {
    root.call(204, "PUT", "topics/own/groups/globex-2", "");
    root.call(204, "PUT", "topics/%24SYS%2F%23/groups/acme-secret", "");
    acme.call(204, "PUT", "topics/own/groups/acme-2", "");
    root.call(200, "POST", "topics/own/messages", "news");
    for (String query : List.of("", "?totals=false", "?sort=lag", "?search=2&limit=1")) {
      assertThat(acme.call(200, "GET", "groups" + query, "").toString())
          .contains("acme-2")
          .doesNotContain("globex", "secret");
    }
    for (String query : List.of("", "?dry_run=true")) {
      acme.call(403, "DELETE", "topics/own/groups/globex-2" + query, "");
      acme.call(403, "DELETE", "topics/own/groups/globex-missing" + query, "");
      acme.call(403, "DELETE", "topics/%24SYS%2F%23/groups/acme-secret" + query, "");
    }
    String own = "topics/own/groups/acme-2";
    String every = "{\"name\":\"every\",\"subscribe\":[\"own\"]}";
    new ApiClient(server.port(), root.call(200, "POST", "keys", every).get("key").asString())
        .call(403, "DELETE", own, "");
    assertThat(acme.call(200, "DELETE", own + "?dry_run=true", "").get("messages").asInt()).isOne();
    acme.call(204, "DELETE", own, "");
    root.call(410, "GET", own, "");

    redis("root", "XGROUP CREATE shared/stream globex-1 0 MKSTREAM");
    redis("acme", "XGROUP CREATE shared/stream acme-1 0");
    assertThat(redis("acme", "XGROUP DESTROY shared/stream acme-1")).isEqualTo(":1\r\n");
  }

  @Test
  void mqttSharedSubscriptionsOfAUser() throws Exception {
    try (RawClient device = new RawClient(server.port())) {
      String login = text("MQTT") + "\4\302\0\0" + text("phone") + text("anna") + text("secret");
      device.write("\20" + (char) login.length() + login);
      assertThat(device.readText(4)).isEqualTo("\40\2\0\0");
      String filters = "\0\1";
      for (String group : List.of("anna-1", "bob-1", "anna-lena-1")) {
        filters += text("$share/" + group + "/mqtt") + "\1";
      }
      device.write("\202" + (char) filters.length() + filters);
      assertThat(device.readText(7)).isEqualTo("\220\5\0\1\1\200\200");
    }
  }

  private static String text(String ascii) {
    return "\0" + (char) ascii.length() + ascii;
  }

  @Test
  void redisConsumerGroups() throws Exception {
    redis("root", "XGROUP CREATE redis/stream globex-1 0 MKSTREAM");
    assertThat(redis("acme", "XGROUP CREATE redis/stream acme-1 0")).isEqualTo("+OK\r\n");
    redis("acme", "XADD redis/stream * a b");
    for (String command :
        List.of(
            "XGROUP CREATE redis/new globex-1 0 MKSTREAM",
            "XGROUP SETID redis/stream globex-1 $",
            "XGROUP DESTROY redis/stream globex-1",
            "XGROUP DELCONSUMER redis/stream globex-1 c",
            "XREADGROUP GROUP globex-1 c STREAMS redis/stream >",
            "XACK redis/stream globex-1 1-1",
            "XPENDING redis/stream globex-1",
            "XCLAIM redis/stream globex-1 c 0 1-1",
            "XAUTOCLAIM redis/stream globex-1 c 0 0",
            "XINFO CONSUMERS redis/stream globex-1")) {
      assertThat(redis("acme", command)).as(command).startsWith("-NOPERM").contains(REFUSED);
    }
    assertThat(redis("acme", "XINFO GROUPS redis/stream"))
        .contains("acme")
        .doesNotContain("globex");
    assertThat(redis("acme", "XINFO STREAM redis/stream")).contains("groups\r\n:1\r\n");
    for (String command : List.of("DEL redis/stream", "XTRIM redis/stream MAXLEN 0")) {
      assertThat(redis("acme", command)).as(command).startsWith("-NOPERM");
    }
    assertThat(redis("root", "EXISTS redis/new")).isEqualTo(":0\r\n");
  }

  @Test
  void redisListsAreTheGroupRedis() throws Exception {
    assertThat(redis("acme", "RPUSH redis/list a")).isEqualTo(":1\r\n");
    for (String command :
        List.of(
            "LPOP redis/list",
            "BRPOP redis/list 0",
            "LMOVE redis/list redis/mine LEFT LEFT",
            "LREM redis/list 0 a",
            "LTRIM redis/list 1 0",
            "EXPIRE redis/list 1",
            "DEL redis/list")) {
      assertThat(redis("acme", command)).as(command).startsWith("-NOPERM");
    }
    assertThat(redis("acme", "LRANGE redis/list 0 -1")).isEqualTo("*1\r\n$1\r\na\r\n");
    assertThat(redis("worker", "LPOP redis/list")).isEqualTo("$1\r\na\r\n");
  }

  /** Returns the reply to one command. */
  private static String redis(String key, String command) throws IOException {
    String end = "+PONG\r\n";
    try (RawClient client = new RawClient(server.port())) {
      for (String line : List.of("AUTH " + key, command, "PING")) {
        String[] words = line.split(" ", -1);
        client.write("*" + words.length + "\r\n");
        for (String word : words) {
          client.write("$" + word.length() + "\r\n" + word + "\r\n");
        }
      }
      assertThat(client.readText(5)).isEqualTo("+OK\r\n");
      StringBuilder reply = new StringBuilder();
      while (reply.indexOf(end) < 0) {
        String next = client.readText(1);
        assertThat(next).as("the reply after %s", reply).isNotEmpty();
        reply.append(next);
      }
      return reply.substring(0, reply.indexOf(end));
    }
  }

  @Test
  void aKeyGrantsOnlyItsOwnGroups() throws Exception {
    ApiClient lead = new ApiClient(server.port(), "lead");
    lead.call(403, "POST", "keys", "{\"name\":\"all\",\"subscribe\":[\"k\"]}");
    lead.call(400, "POST", "keys", "{\"name\":\"bad\",\"groups\":[\"a*b\"]}");
    String body = "{\"name\":\"one\",\"subscribe\":[\"k\"],\"groups\":[\"acme-1\"]}";
    JsonNode added = lead.call(200, "POST", "keys", body);
    assertThat(added.get("groups").toString()).isEqualTo("[\"acme-1\"]");
    ApiClient one = new ApiClient(server.port(), added.get("key").asString());
    one.call(204, "PUT", "topics/k/groups/acme-1", "");
    one.call(403, "PUT", "topics/k/groups/acme-2", "");
  }
}
