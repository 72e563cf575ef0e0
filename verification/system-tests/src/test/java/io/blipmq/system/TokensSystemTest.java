package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A real browser follows a topic with a token, through every node of a cluster. */
@Tag("slow")
@Timeout(300)
final class TokensSystemTest {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String MESSAGES = "topics/flag/messages";
  private static final String FOLLOW =
      """
      window.got = '';
      window.events = new EventSource('topics/flag/messages?retained=true&access_token=TOKEN');
      events.onmessage = event => got += JSON.parse(event.data).payload + ' ';
      window.socket = new WebSocket(`ws://${location.host}/ws?access_token=TOKEN`);
      socket.onopen = () => socket.send('{"command":"subscribe","topic":"flag"}');
      socket.onmessage = event => got += 'socket:' + JSON.parse(event.data).success + ' ';
      fetch('topics/flag/messages?wait=TOKEN&access_token=TOKEN').then(() => '')
      """;

  @TempDir Path folder;

  @Test
  void aTokenWorksOnEveryNodeAfterAFailoverUntilItsKeyIsRevoked() throws Exception {
    try (RunningCluster cluster = new RunningCluster(folder, 3);
        Browser browser = Browser.open(folder)) {
      cluster
          .names()
          .forEach(name -> cluster.node(name).with("BLIPMQ_AUTH_ALLOWED_API_KEYS", "root"));
      cluster.start();
      Daemon follower = cluster.node(cluster.follower());
      String key =
          send(follower, "root", "POST", "keys", "{\"name\":\"app\",\"subscribe\":[\"#\"]}")
              .get("key")
              .asString();
      String token =
          send(follower, key, "POST", "tokens", "{\"topics\":[\"flag\"]}").get("token").asString();
      send(follower, "root", "POST", MESSAGES, "enabled");
      Daemon killed = cluster.node(cluster.leader());
      killed.kill();
      String leader = cluster.leader();

      for (String name : cluster.names()) {
        if (!cluster.node(name).equals(killed)) {
          cluster.awaitReady(name);
          browser.go(url(cluster.node(name), "openapi.json"));
          browser.run(FOLLOW.replace("TOKEN", token));
          await()
              .atMost(LONG)
              .untilAsserted(
                  () -> assertThat(browser.run("got")).contains("enabled", "socket:true"));
        }
      }

      send(cluster.node(leader), "root", "DELETE", "keys/app", "");
      String closed =
          "String(events.readyState === events.CLOSED && socket.readyState === socket.CLOSED)";
      await().atMost(LONG).until(() -> browser.run(closed).equals("true"));
      for (String name : cluster.names()) {
        assertThat(cluster.node(name).output() + cluster.node(name).errors())
            .doesNotContain("bmqt1.");
      }
    }
  }

  private static String url(Daemon node, String path) {
    return "http://127.0.0.1:" + node.port() + "/api/v1/" + path;
  }

  private static JsonNode send(Daemon node, String key, String method, String path, String body)
      throws IOException, InterruptedException {
    var request =
        HttpRequest.newBuilder(URI.create(url(node, path)))
            .header("Authorization", "Bearer " + key)
            .method(method, HttpRequest.BodyPublishers.ofString(body));
    if (path.equals(MESSAGES)) {
      request.header("Blipmq-Header-Blip-Retain", "true");
    }
    try (HttpClient http = HttpClient.newHttpClient()) {
      var response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
      return JsonMapper.shared().readTree(response.body());
    }
  }
}
