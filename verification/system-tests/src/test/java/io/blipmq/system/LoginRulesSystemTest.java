package io.blipmq.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Ban;
import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Message;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bans, limits and the sender's header through a follower, and under the next leader. */
@Tag("slow")
final class LoginRulesSystemTest {
  private static final String OPERATOR = "the-key-of-the-operator";
  private static final String KEYS =
      "name=slow;key=slow;publish=#;add_sender;max_bytes_per_second=1,"
          + "name=one;key=one;publish=#;max_connections=1,name=bad;key=bad;publish=#;watch";
  private static final String MESSAGES = "topics/t/messages";

  private record Answer(int status, String body) {}

  /** Uses a new connection, whose first request a follower may answer itself. */
  private static Answer ask(int port, String key, String path, String payload) throws IOException {
    var uri = URI.create("http://127.0.0.1:" + port + "/api/v1/" + path);
    var http = (HttpURLConnection) uri.toURL().openConnection();
    http.setRequestProperty("Authorization", "Bearer " + key);
    http.setRequestProperty("Connection", "close");
    if (!payload.isEmpty()) {
      http.setDoOutput(true);
      http.setRequestProperty("Content-Type", "text/plain");
      http.getOutputStream().write(payload.getBytes(StandardCharsets.UTF_8));
    }
    int status = http.getResponseCode();
    try (var in = status < 400 ? http.getInputStream() : http.getErrorStream()) {
      return new Answer(status, new String(in.readAllBytes(), StandardCharsets.UTF_8));
    }
  }

  private static BlipMQ connect(int port, String key) {
    return BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + port).withApiKey(key));
  }

  @Test
  void holdOnEveryNode(@TempDir Path folder) throws Exception {
    try (RunningCluster cluster = new RunningCluster(folder, 3)) {
      for (String name : cluster.names()) {
        cluster
            .node(name)
            .with("BLIPMQ_AUTH_ALLOWED_API_KEYS", OPERATOR)
            .with("BLIPMQ_AUTH_KEYS", KEYS);
      }
      cluster.start();
      String entrance = cluster.follower();
      int port = cluster.node(entrance).port();

      assertThat(ask(port, "slow", MESSAGES, "x".repeat(1_000)).status()).isEqualTo(200);
      assertThat(ask(port, "slow", MESSAGES, "x").status()).isEqualTo(429);
      assertThat(ask(port, OPERATOR, MESSAGES + "?from=earliest", "").body())
          .contains("\"" + Message.SENDER + "\":\"slow\"");
      try (BlipMQ only = connect(port, "one")) {
        only.topic("t").publish("x");
        assertThat(ask(port, "one", MESSAGES, "x").status()).isEqualTo(429);
      }

      try (BlipMQ operator = connect(port, OPERATOR);
          BlipMQ bad = connect(port, "bad")) {
        bad.topic("t").publish("x");
        Ban ban = operator.admin().bans().add("bad", Duration.ofDays(1), "floods").ban();
        assertThat(operator.admin().bans().list("", 10)).containsExactly(ban);
        await().until(() -> !ask(port, OPERATOR, "connections", "").body().contains("\"bad\""));
      }
      for (String name : cluster.names()) {
        await().until(() -> ask(cluster.node(name).port(), "bad", "cluster", "").status() == 403);
      }

      String leader = cluster.leader();
      cluster.node(leader).kill();
      int next = cluster.node(cluster.leader()).port();
      assertThatThrownBy(() -> connect(next, "bad"))
          .isInstanceOf(BlipException.NotPermitted.class)
          .hasMessageContaining("bad is banned until");
      try (BlipMQ operator = connect(next, OPERATOR)) {
        // A node is down, and the new leader must know without it that all nodes keep bans.
        assertThat(operator.admin().bans().add("one", "").ban().until()).isEmpty();
        assertThat(operator.admin().bans().remove("bad")).isTrue();
      }
      assertThat(ask(next, "bad", MESSAGES, "x").status()).isEqualTo(200);
    }
  }
}
