package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.Retention;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import io.blipmq.core.Broker;
import io.blipmq.core.delivery.Cursor;
import io.blipmq.core.delivery.Subscription;
import io.blipmq.core.delivery.SubscriptionReport;
import io.blipmq.core.port.LogNeeds;
import io.blipmq.testkit.Sizes;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A page with a token stops reading, over each protocol that keeps a token's cursor open. */
final class StalledTokensIT {
  private static final String PAYLOAD = "x".repeat(200_000);
  private static final int MAX_CONNECTIONS = 8;
  private static final String[] APP = {"Authorization", "Bearer app"};

  private final RunningGateway server =
      RunningGateway.with(
          new KeyRing().withManager("app", List.of("u/#"), List.of("u/#")),
          config -> config.withMaxConnections(MAX_CONNECTIONS));
  private final Broker broker = server.broker();
  private final HttpPeer http = new HttpPeer(server.port());
  private final RawHttp page = RawHttp.connect(server.port(), 4096);
  private final String token =
      http.post("/api/v1/tokens", "{\"topics\":[\"u/#\"]}", APP).json().get("token").asString();

  enum Reader {
    EVENTS,
    EVENTS_OF_A_PATTERN,
    JSON_LINES,
    MQTT,
    MQTT_OVER_WEBSOCKET
  }

  static List<Reader> readers() {
    return Sizes.rows(List.of(Reader.values()));
  }

  @AfterEach
  void close() {
    page.close();
    http.close();
    server.close();
  }

  @ParameterizedTest
  @MethodSource("readers")
  void itNeitherFillsATopicNorPinsTheLog(Reader reader) {
    var options = TopicOptions.defaults().withRetention(Retention.ofMessages(5), WhenFull.FAIL);
    broker.admin().create("u/a", options);
    http.send("PUT", "/api/v1/topics/u%2Fa/groups/g", "", APP);
    Subscription stalled = follow(reader, token);

    for (int i = 0; i < 60; i++) {
      publish().expect(200);
      String topic = "/api/v1/topics/u%2Fa";
      var taken = http.post(topic + "/receive?group=g", "", APP).expect(200).json();
      String receipt = taken.get("messages").get(0).get("receipt").asString();
      http.post(topic + "/ack", "{\"receipts\":[\"" + receipt + "\"]}", APP).expect(200);
    }

    assertEveryLossIsCounted(stalled, 60);
    assertThat(broker.topic("u/a").partitions().getFirst().need(0, 54))
        .isEqualTo(LogNeeds.Need.NONE);
  }

  @ParameterizedTest
  @MethodSource("readers")
  void itDoesNotFillTheMemory(Reader reader) {
    Subscription stalled = follow(reader, token);
    int messages = (int) (broker.budget().limitBytes() / PAYLOAD.length()) + 60;
    for (int i = 0; i < messages; i++) {
      publish().expect(200);
    }
    assertEveryLossIsCounted(stalled, messages);
  }

  @ParameterizedTest
  @MethodSource("readers")
  void itIsDisconnectedWhenItsSubscriptionTakesMemoryFromPublishers(Reader reader) {
    follow(reader, token);
    publish().expect(200);
    long others = broker.budget().state().overdraftBytes();
    broker.budget().state().take(others);
    server.advance(Duration.ofSeconds(1));
    broker.budget().state().take(-others);

    assertThat(broker.readers("u/a")).isEmpty();
    while (page.read() >= 0) {}
    await()
        .until(() ->
            server.gateway().stats().incidents().counts().stream()
                .anyMatch(count -> count.cause().code().equals("queue-full")));
  }

  @ParameterizedTest
  @MethodSource("readers")
  void itGivesItsConnectionToAPublisherAtTheLimit(Reader reader) {
    follow(reader, token);
    List<RawHttp> publishers = new ArrayList<>();
    try {
      // The page and the request for its token have two connections.
      while (publishers.size() < MAX_CONNECTIONS - 1) {
        RawHttp publisher = RawHttp.connect(server.port());
        publishers.add(publisher);
        publisher.send(
            "POST /api/v1/topics/u%2Fa/messages HTTP/1.1\r\nHost: localhost\r\n"
                + "Authorization: Bearer app\r\nContent-Length: 1\r\n\r\nx");
        assertThat(publisher.status()).isEqualTo(200);
      }

      await().until(() -> broker.readers("u/a").isEmpty());
    } finally {
      publishers.forEach(RawHttp::close);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"EVENTS", "MQTT"})
  void aReaderWithAKeyStillFillsATopic(Reader reader) {
    var options = TopicOptions.defaults().withRetention(Retention.ofMessages(5), WhenFull.FAIL);
    broker.admin().create("u/a", options);
    Subscription stalled = follow(reader, "app");
    await().until(() -> publish().status() == 429);
    assertThat(stalled.identity().passive()).isFalse();
    assertThat(broker.stats().dropped()).isZero();
  }

  private HttpPeer.Answer publish() {
    return http.post("/api/v1/topics/u%2Fa/messages", PAYLOAD, APP);
  }

  private void assertEveryLossIsCounted(Subscription stalled, int published) {
    server.advance(Duration.ofSeconds(1));
    stalled.lock.run(() -> {
      Cursor cursor = stalled.cursors().getFirst();
      var stats = new SubscriptionReport(stalled).stats(cursor.brokerTopic());
      assertThat(stats.dropped()).isPositive().isEqualTo(broker.stats().dropped());
      assertThat(stats.delivered() + stats.dropped() + cursor.backlog().count())
          .isEqualTo(published);
    });
  }

  private Subscription follow(Reader reader, String credential) {
    String connect = MqttPeer.connect("page", 0x42, "") + MqttPeer.text(credential);
    int length = connect.length() / 2;
    String size =
        length < 128
            ? "%02x".formatted(length)
            : "%02x%02x".formatted((length & 127) | 128, length >> 7);
    byte[] mqtt =
        HexFormat.of().parseHex("10" + size + connect + "8209000100" + MqttPeer.text("u/#") + "00");
    switch (reader) {
      case EVENTS -> events("u%2Fa", credential);
      case EVENTS_OF_A_PATTERN -> events("u%2F%23", credential);
      case JSON_LINES -> {
        upgrade("/ws?access_token=" + credential, "blipmq.jsonlines");
        frame(
            0x81, "{\"command\":\"subscribe\",\"topic\":\"u/a\"}".getBytes(StandardCharsets.UTF_8));
      }
      case MQTT -> page.write(mqtt);
      case MQTT_OVER_WEBSOCKET -> {
        upgrade("/mqtt", "mqtt");
        frame(0x82, mqtt);
      }
    }
    return await()
        .until(
            () -> broker.readers("u/a").stream().filter(one -> !one.named()).toList(),
            found -> found.size() == 1 && found.getFirst().hasConsumers())
        .getFirst();
  }

  private void events(String topic, String credential) {
    page.send(
        "GET /api/v1/topics/%s/messages?from=earliest&access_token=%s HTTP/1.0\r\n"
                .formatted(topic, credential)
            + "Accept: text/event-stream\r\n\r\n");
    assertThat(page.status()).isEqualTo(200);
  }

  private void upgrade(String path, String protocol) {
    page.send(
        "GET "
            + path
            + " HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
            + "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
            + "Sec-WebSocket-Protocol: "
            + protocol
            + "\r\n\r\n");
    assertThat(page.status()).isEqualTo(101);
  }

  /** Sends a WebSocket frame whose mask is zero. */
  private void frame(int first, byte[] payload) {
    if (payload.length < 126) {
      page.bytes(first, 0x80 | payload.length, 0, 0, 0, 0);
    } else {
      page.bytes(first, 0x80 | 126, payload.length >> 8, payload.length, 0, 0, 0, 0);
    }
    page.write(payload);
  }
}
