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
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** QoS 0 messages that wait behind their key when the server asks for a pause. */
final class WebhookPauseIT {
  @Test
  void eachIsSentOnceAndTheRefusedOnesAreCounted() throws Exception {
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
}
