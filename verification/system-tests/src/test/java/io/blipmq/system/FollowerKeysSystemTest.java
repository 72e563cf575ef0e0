package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A cluster whose configuration has no key, but whose journal has one. */
@Tag("slow")
@Timeout(300)
final class FollowerKeysSystemTest {
  private static final String FIRST_KEY = "the-key-that-adds-another";

  private static HttpResponse<String> send(Daemon node, String key, String path, String body)
      throws Exception {
    var request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + node.port() + "/api/v1/" + path))
            // A follower relays every request that offers an upgrade, as one for HTTP/2 does.
            .version(HttpClient.Version.HTTP_1_1)
            .method(body.isEmpty() ? "GET" : "POST", HttpRequest.BodyPublishers.ofString(body));
    if (!key.isEmpty()) {
      request.header("Authorization", "Bearer " + key);
    }
    try (HttpClient http = HttpClient.newHttpClient()) {
      return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }
  }

  @Test
  void aFollowerShowsTheClusterOnlyToAKey(@TempDir Path folder) throws Exception {
    try (var cluster = new RunningCluster(folder, 2).withSteadyLeader()) {
      for (String name : cluster.names()) {
        cluster.node(name).with("BLIPMQ_ALLOWED_API_KEYS", FIRST_KEY);
      }
      Daemon leader = cluster.node(cluster.start().leader());
      String added = send(leader, FIRST_KEY, "keys", "{\"name\":\"ops\",\"watch\":true}").body();
      Matcher key = Pattern.compile("blipmq_[\\w-]+").matcher(added);
      assertThat(key.find()).as(added).isTrue();
      for (String name : cluster.names()) {
        cluster.node(name).without("BLIPMQ_ALLOWED_API_KEYS").kill();
      }

      String follower = cluster.start().follower();
      assertThat(send(cluster.node(follower), "", "cluster", "").statusCode()).isEqualTo(401);
      assertThat(send(cluster.node(follower), "wrong", "cluster", "").statusCode()).isEqualTo(401);
      assertThat(send(cluster.node(follower), key.group(), "cluster", "").statusCode())
          .isEqualTo(200);
    }
  }
}
