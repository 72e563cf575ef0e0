package io.blipmq.connectors.webhook;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The pauses that a server asks for. */
final class WebhookPauseIT {
  @Test
  @Tag("slow")
  void eachWaitingQos0MessageIsSentOnceAndTheRefusedOnesAreCounted() throws Exception {
    List<String> texts = IntStream.range(0, 100).mapToObj(Integer::toString).toList();
    List<String> tried = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          tried.add(new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
          exchange.getResponseHeaders().add("Retry-After", "1");
          exchange.sendResponseHeaders(tried.size() == 1 || tried.size() == 5 ? 429 : 204, -1);
          exchange.close();
        });
    server.start();
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    Endpoint endpoint =
        Endpoint.of(url, SigningKey.of(SigningKey.generate())).withPrivateAddresses();
    try (BlipMQ broker = BlipMQ.open()) {
      broker.topic("t").subscribe("hook").close();
      for (String text : texts) {
        broker.topic("t").publish(Message.builder(text).key("k").qos(QoS.AT_MOST_ONCE).build());
      }
      try (Webhook webhook = Webhook.start(broker, "t", SubscribeOptions.group("hook"), endpoint)) {
        await().atMost(Duration.ofSeconds(50)).until(() -> tried.contains("99"));
        assertThat(tried).isEqualTo(texts);
        assertThat(webhook.dropped()).isEqualTo(2);
        assertThat(webhook.warnings().get("message-dropped")).contains("on t", "429", "so far: 2");
      }
    } finally {
      server.stop(0);
    }
  }

  @ParameterizedTest
  @CsvSource({"429, 0", "503, 'Thu, 1 Jan 2026 00:00:00 GMT'"})
  void aDelayThatIsOverStillPausesAndUsesNoAttempt(int status, String retryAfter) throws Exception {
    List<Long> arrivals = new CopyOnWriteArrayList<>();
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          arrivals.add(System.nanoTime());
          exchange.getResponseHeaders().add("Retry-After", retryAfter);
          exchange.sendResponseHeaders(arrivals.size() == 1 ? status : 204, -1);
          exchange.close();
        });
    server.start();
    URI url = URI.create("http://127.0.0.1:" + server.getAddress().getPort());
    Endpoint endpoint =
        Endpoint.of(url, SigningKey.of(SigningKey.generate())).withPrivateAddresses();
    try (BlipMQ broker = BlipMQ.open();
        Webhook webhook =
            Webhook.start(
                broker, "t", SubscribeOptions.group("hook").withMaxRetries(0), endpoint)) {
      broker.topic("t").publish("alarm");
      await()
          .atMost(Duration.ofSeconds(50))
          .until(() -> webhook.stats().delivered() + broker.admin().deadLetters("", 1).size() > 0);
      assertThat(arrivals).hasSize(2);
      assertThat(Duration.ofNanos(arrivals.get(1) - arrivals.get(0)))
          .isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    } finally {
      server.stop(0);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "0, 8",
    "'Thu, 1 Jan 2026 00:00:00 GMT', 8",
    "'Thu, 1 Jan 2026 00:00:01 GMT', 1",
    "3, 3",
    "99999999999999999999, 86400"
  })
  void aPauseLastsFromASecondToADay(String retryAfter, long seconds) {
    for (int status : new int[] {429, 502, 503, 504}) {
      Answer answer = Answer.of(status, retryAfter, Instant.parse("2026-01-01T00:00:00.999Z"));
      assertThat(answer.pause(3)).contains(Duration.ofSeconds(seconds));
      assertThat(answer.isFailedAttempt()).isEqualTo(status == 502 || status == 504);
    }
  }
}
