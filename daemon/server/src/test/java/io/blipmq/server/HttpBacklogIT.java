package io.blipmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** HTTP workers against the daemon, with an urgent backlog that is larger than its memory. */
final class HttpBacklogIT {
  private static final int MEMORY_BYTES = 4 << 20;
  private static final int JOBS = 60;
  private static final String PATTERN = "t%2F%2B";

  @TempDir Path folder;
  private final HttpClient http = HttpClient.newHttpClient();
  private String root = "";

  private JsonNode send(String method, String path, String body, String key)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(root + path))
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (!key.isEmpty()) {
      request.header("Blipmq-Key", key);
    }
    var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    return JsonMapper.shared().readTree(response.body());
  }

  private JsonNode receive() throws IOException, InterruptedException {
    String path = PATTERN + "/receive?group=g&max=1&wait=20s&priority=t/urgent";
    return send("POST", path, "", "").at("/messages/0");
  }

  private void acknowledge(JsonNode job) throws IOException, InterruptedException {
    String body = "{\"receipts\":[" + job.get("receipt") + "]}";
    assertThat(send("POST", PATTERN + "/ack", body, "").get("settled").asInt()).isOne();
  }

  private static String place(JsonNode job) {
    return job.get("topic").asString() + " " + job.get("offset");
  }

  @Test
  void priorityAndKeyOrderHoldWithTheBacklogOnDisk() throws Exception {
    Map<String, String> settings =
        Map.of(
            "server.port",
            "0",
            "metrics.enabled",
            "false",
            "wal.path",
            folder.toString(),
            "queues.memory_limit_bytes",
            Integer.toString(MEMORY_BYTES));
    try (http;
        BlipServer server =
            BlipServer.start(ServerConfig.load(Optional.empty(), Map.of(), settings))) {
      root = "http://127.0.0.1:" + server.port() + "/api/v1/topics/";
      send("PUT", PATTERN + "/groups/g", "", "");
      String large = "x".repeat(2 * MEMORY_BYTES / JOBS);
      for (int i = 0; i < JOBS; i++) {
        send("POST", "t%2Furgent/messages", large, i < 2 ? "same" : "");
      }
      send("POST", "t%2Fnormal/messages", "small", "");

      JsonNode running = receive();
      JsonNode overtaking = receive();
      assertThat(List.of(place(running), place(overtaking)))
          .containsExactly("t/urgent 0", "t/urgent 2");
      acknowledge(running);
      acknowledge(overtaking);

      List<String> order = new ArrayList<>();
      for (int i = 2; i <= JOBS; i++) {
        JsonNode job = receive();
        order.add(place(job));
        acknowledge(job);
      }
      assertThat(order).startsWith("t/urgent 1", "t/urgent 3").endsWith("t/normal 0");
    }
  }
}
