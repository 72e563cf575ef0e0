package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.gateway.connection.ClientConnection;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.netty.handler.codec.http.HttpResponseStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;

/** The list of connections, and closing one, with real ones of several protocols. */
final class ConnectionsIT {
  private static final String C = "/api/v1/connections";
  private static final Duration SOON = Duration.ofSeconds(20);

  private final RunningGateway server = RunningGateway.start(config -> config.withEventLoops(1));
  private final HttpPeer http = new HttpPeer(server.port());

  @AfterEach
  void close() {
    http.close();
    server.close();
  }

  private List<JsonNode> connections(String query) {
    List<JsonNode> all = new ArrayList<>();
    http.get(C + query).expect(200).json().get("connections").forEach(all::add);
    return all;
  }

  private List<String> protocols() {
    return connections("").stream().map(each -> each.get("protocol").asString()).toList();
  }

  @Test
  void showsWhoIsConnected() {
    try (MqttPeer mqtt = MqttPeer.five(server.port(), "sensor-7");
        Lines lines = Lines.connect(server.port());
        Peer frames = Peer.pushed(server.port())) {
      lines.send(Lines.subscribe("t"));
      lines.expect(Lines.SUCCESS);

      assertThat(protocols()).containsExactly("mqtt", "jsonlines", "native", "http");
      List<JsonNode> all = connections("");
      assertThat(all.get(0).get("client").asString()).isEqualTo("sensor-7");
      assertThat(all.get(1).get("subscriptions").asInt()).isEqualTo(1);
      assertThat(all.get(1).get("received_bytes").asInt())
          .isEqualTo(Lines.subscribe("t").length() + 1);
      assertThat(all.get(1).get("sent_bytes").asInt()).isPositive();
      assertThat(all.get(2).get("peer").asString()).startsWith("127.0.0.1:");
      assertThat(all.get(2).get("principal").asString()).isEqualTo("anyone");
      assertThat(all.get(2).has("waiting")).isFalse();
      assertThat(mqtt).isNotNull();
      assertThat(frames).isNotNull();
    }
    await().atMost(SOON).until(() -> protocols().equals(List.of("http")));
  }

  @Test
  void isCutIntoPagesAndSorted() {
    try (MqttPeer one = MqttPeer.five(server.port(), "one");
        MqttPeer two = MqttPeer.five(server.port(), "two");
        Lines lines = Lines.connect(server.port())) {
      lines.send(Lines.subscribe("t"));
      lines.expect(Lines.SUCCESS);
      JsonNode first = http.get(C + "?limit=2").expect(200).json();
      assertThat(first.get("connections").get(1).get("client").asString()).isEqualTo("two");
      JsonNode rest = http.get(C + "?after=" + first.get("next").asString()).json();
      assertThat(rest.get("connections")).hasSize(2);
      assertThat(rest.has("next")).isFalse();
      JsonNode most = http.get(C + "?sort=subscriptions&limit=1").json();
      assertThat(most.get("connections").get(0).get("protocol").asString()).isEqualTo("jsonlines");
      assertThat(most.has("next")).isFalse();
      http.get(C + "?sort=age").problem(400, 400);
      http.get(C + "?sort=sent_bytes&after=1").problem(400, 400);
      assertThat(one).isNotEqualTo(two);
    }
  }

  @Test
  void sortsByTheFiguresThatItShowsWhileTheyChange() throws IOException {
    Random changing = new Random(1);
    Route unsettle =
        Route.get(
            "/unsettle",
            exchange -> {
              for (ClientConnection one : exchange.services().connections().all()) {
                one.countSubscriptions(() -> changing.nextInt(1_000));
              }
              exchange.answer(Response.empty(HttpResponseStatus.NO_CONTENT));
            });
    var config = GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
    List<Peer> peers = new ArrayList<>();
    try (var busy = Gateway.start(config, server.broker(), Authenticator.OPEN, List.of(unsettle));
        HttpPeer operator = new HttpPeer(busy.port())) {
      while (peers.size() < 50) {
        peers.add(Peer.pushed(busy.port()));
      }
      operator.get("/unsettle").expect(204);

      JsonNode listed = operator.get(C + "?sort=subscriptions").expect(200).json();

      assertThat(listed.get("connections").values())
          .extracting(one -> one.get("subscriptions").asInt())
          .hasSize(51)
          .isSortedAccordingTo(Comparator.reverseOrder());
    } finally {
      peers.forEach(Peer::close);
    }
  }

  @Test
  void saysWhoDoesNotRead() {
    try (RawHttp slow = RawHttp.connect(server.port(), 4_096)) {
      slow.send(
          "GET /api/v1/topics/t/messages HTTP/1.1\r\nHost: x\r\nAccept: text/event-stream\r\n\r\n");
      slow.head();
      String large = "x".repeat(1 << 19);
      await()
          .atMost(SOON)
          .until(() -> {
            http.post("/api/v1/topics/t/messages", large).expect(200);
            return connections("?sort=buffered_bytes").getFirst().has("waiting");
          });
      JsonNode found = connections("?sort=buffered_bytes").getFirst();
      assertThat(found.get("buffered_bytes").asInt()).isPositive();
      assertThat(found.get("waiting").asString()).contains("cannot keep up");
    }
  }

  @Test
  void closesOneAndNoOther() {
    try (MqttPeer mqtt = MqttPeer.five(server.port(), "one");
        Lines lines = Lines.connect(server.port())) {
      lines.send(Lines.subscribe("t"));
      lines.expect(Lines.SUCCESS);
      String id = connections("").getFirst().get("id").asString();

      http.send("DELETE", C + "/" + id, "").expect(204);

      mqtt.expectClosed();
      await().atMost(SOON).until(() -> protocols().equals(List.of("jsonlines", "http")));
      http.send("DELETE", C + "/" + id, "").problem(404, 400);
      http.send("DELETE", C + "/x", "").problem(400, 400);
    }
  }
}
