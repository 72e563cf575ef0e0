package io.blipmq.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.server.BlipServer;
import io.blipmq.server.config.ConfigException;
import io.blipmq.server.config.ServerConfig;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A bridge of the configuration between two daemons. */
final class BridgesIT {
  private static final Duration LONG = Duration.ofSeconds(50);

  private static ServerConfig config(Map<String, String> more) throws ConfigException {
    Map<String, String> options = new HashMap<>(more);
    options.putAll(Map.of("server.port", "0", "metrics.port", "0", "wal.enabled", "false"));
    return ServerConfig.load(Optional.empty(), Map.of(), options);
  }

  private static ServerConfig withBridge(String url) throws ConfigException {
    return config(Map.of("connectors.bridges", "name=b;out=up;in=down;url=" + url));
  }

  private static void retain(BlipServer server, String topic) throws InterruptedException {
    try (BlipMQ client = BlipMQ.connect("127.0.0.1:" + server.port())) {
      client.topic(topic).publish(Message.builder("on").header("blip-retain", "1").build());
    }
  }

  private static String call(BlipServer server, String method, String path)
      throws IOException, InterruptedException {
    URI url = URI.create("http://127.0.0.1:" + server.port() + "/api/v1/" + path);
    try (HttpClient http = HttpClient.newHttpClient()) {
      var answer =
          http.send(
              HttpRequest.newBuilder(url)
                  .method(method, HttpRequest.BodyPublishers.noBody())
                  .build(),
              HttpResponse.BodyHandlers.ofString());
      assertThat(answer.statusCode()).as(answer.body()).isLessThan(300);
      return answer.body();
    }
  }

  private static void awaitText(BlipServer server, String path, String text) {
    await().atMost(LONG).untilAsserted(() -> assertThat(call(server, "GET", path)).contains(text));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"blip://127.0.0.1:%s", "ws://127.0.0.1:%s;mqtt_version=3.1.1;max_rate=50"})
  void retainedMessagesStayRetained(String url) throws Exception {
    try (BlipServer far = BlipServer.start(config(Map.of()));
        BlipServer near = BlipServer.start(withBridge(url.formatted(far.port())))) {
      await().atMost(LONG).until(() -> !call(near, "GET", "connectors").contains("failure"));
      retain(near, "up");
      retain(far, "down");
      awaitText(far, "retained", "\"up\"");
      awaitText(near, "retained", "\"down\"");
    }
  }

  @Test
  void aWarningIsAFinding() throws Exception {
    try (BlipServer far = BlipServer.start(config(Map.of()));
        BlipServer near = BlipServer.start(withBridge("mqtt://127.0.0.1:" + far.port()))) {
      await().atMost(LONG).until(() -> !call(near, "GET", "connectors").contains("failure"));
      call(far, "DELETE", "sessions/bridge-b");
      awaitText(near, "explain", "bridge-session-lost");
    }
  }

  @Test
  void aFullTopicAndADropShowInTheStatusAndInExplain() throws Exception {
    try (BlipServer far =
            BlipServer.start(config(Map.of("server.max_message_size_bytes", "1024")));
        BlipServer near = BlipServer.start(withBridge("blip://127.0.0.1:" + far.port()));
        BlipMQ there = BlipMQ.connect("127.0.0.1:" + far.port());
        BlipMQ here = BlipMQ.connect("127.0.0.1:" + near.port())) {
      var one = TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.BLOCK);
      there.topics().create("up", one);
      here.topic("up").publish(Message.builder(new byte[2_000]).qos(QoS.AT_MOST_ONCE).build());
      here.topic("up").publish("fits");
      here.topic("up").publish("waits");
      awaitText(
          near, "connectors", "\"dropped\":1,\"warnings\":[\"message-dropped\",\"topic-full\"]");
      assertThat(call(near, "GET", "explain"))
          .contains("bridge-message-dropped", "bridge-topic-full", "Messages on up wait");
      assertThat(call(near, "GET", "explain?topic=up&group=bridge-b"))
          .contains("bridge-topic-full", "is waiting for the bridge b")
          .doesNotContain("making progress");
    }
  }

  @Test
  void aDisconnectedBridgeExplainsTheGroupOfEachPattern() throws Exception {
    try (BlipServer far = BlipServer.start(config(Map.of("auth.allowed_api_keys", "secret")))) {
      String bridge = "name=b;out=up/#;out=alarms;url=mqtt://127.0.0.1:" + far.port();
      try (BlipServer near = BlipServer.start(config(Map.of("connectors.bridges", bridge)))) {
        for (String topic : new String[] {"up/1", "alarms"}) {
          retain(near, topic);
          assertThat(call(near, "GET", "explain?group=bridge-b&topic=" + topic))
              .contains("bridge-disconnected", "1 message is waiting")
              .doesNotContain("group-without-consumers", "delete");
        }
      }
    }
  }

  @Test
  void aMirrorNeedsABlipSourceAndSeparateTopics() {
    assertThatThrownBy(() -> withBridge("mqtt://a.example;mirror=true"))
        .hasMessageContaining("a mirror needs a URL with blip://");
    assertThatThrownBy(() -> withBridge("blip://a.example;mirror=true;in=a/+/c;out=+/b/#"))
        .hasMessageContaining("\"in\" has a/+/c and \"out\" has +/b/#");
  }

  @Test
  void wrongOptionsAreNamed() {
    assertThatThrownBy(() -> withBridge("mqtt://a.example;mqtt_version=4"))
        .hasMessageContaining("mqtt_version");
    assertThatThrownBy(() -> withBridge("ws://a.example;alpn=mqtt")).hasMessageContaining("wss://");
    assertThatThrownBy(() -> withBridge("mqtt://a.example;api_key=k"))
        .hasMessageContaining("for MQTT, set password");
    assertThatThrownBy(() -> withBridge("blip://a.example;max_rate=5"))
        .hasMessageContaining("unknown key");
  }
}
