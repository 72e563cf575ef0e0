package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.core.Broker;
import io.blipmq.core.BrokerConfig;
import io.blipmq.core.port.Environment;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.http.Response;
import io.blipmq.gateway.http.Routes.Route;
import io.blipmq.wire.ClientFrame;
import io.blipmq.wire.PollFrameCodec;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What clients are told by a node of a cluster that does not lead, and does not relay. */
final class ElsewhereIT {
  private static final String LEADER = "10.0.0.2:7878";

  private final AtomicReference<Optional<String>> leader =
      new AtomicReference<>(Optional.of(LEADER));
  private NodeGateway gateway;

  @BeforeEach
  void open() throws Exception {
    gateway =
        NodeGateway.open(
            GatewayConfig.on(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .withRelay(false),
            Authenticator.OPEN,
            List.of(Route.get("/own", e -> e.answer(Response.text(200, "text/plain", "here")))),
            new NodeGateway.Cluster(
                "n1", leader::get, Optional::empty, NodeGateway.HOLD, Optional.empty()));
  }

  private int port() {
    return gateway.addresses().getFirst().getPort();
  }

  @AfterEach
  void close() {
    gateway.close();
  }

  @Test
  void nativeClientsGetTheAddress() {
    try (Peer peer = Peer.connect(port());
        Peer late = Peer.connect(port())) {
      peer.send(7, new ClientFrame.Hello(2));
      peer.expectNack(7, 421, LEADER).expectClosed();
      leader.set(Optional.empty());
      late.send(out -> PollFrameCodec.publish(out, 8, QoS.AT_LEAST_ONCE, "t", Message.of("x")));
      late.expectNack(8, 421, "the cluster has no leader at the moment").expectClosed();
    }
  }

  @Test
  void redisClientsGetSentinelsAnswerAndNoData() throws Exception {
    try (RedisPeer redis = new RedisPeer(port())) {
      redis.is("SENTINEL GET-MASTER-ADDR-BY-NAME any", "[10.0.0.2, 7878]");
      assertThat(redis.call("INFO replication")).contains("role:slave");
      assertThat(redis.call("LPUSH jobs one")).contains("READONLY");
      redis.closed();
    }
  }

  @Test
  void bytesMayComeOneByOne() {
    try (Peer peer = Peer.connect(port());
        MqttPeer mqtt = MqttPeer.silent(port())) {
      for (String each : "00 00 00 0B 01 00 00 00 00 00 00 00 05".split(" ", -1)) {
        peer.sendHex(each);
      }
      peer.expectNack(5, 421, LEADER);
      for (String each : "10 80 01 00 04 4d 51 54 54 05".split(" ", -1)) {
        mqtt.raw(each);
      }
      assertThat(mqtt.next().first()).isEqualTo(0x20);
    }
  }

  @Test
  void mqttClientsOfVersion5GetAServerReference() {
    String reference = "1c" + MqttPeer.text(LEADER);
    try (MqttPeer five = MqttPeer.silent(port());
        MqttPeer late = MqttPeer.silent(port())) {
      five.send("10", MqttPeer.connect("a", 2, ""));
      five.expect(0x20, "009c%02x%s".formatted(reference.length() / 2, reference)).closed();
      leader.set(Optional.empty());
      late.send("10", MqttPeer.connect("a", 2, "")).expect(0x20, "0088 00").closed();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"00044d51545404", "00064d514973647003"})
  void olderMqttClientsLearnThatItIsNotAvailable(String nameAndVersion) {
    try (MqttPeer peer = MqttPeer.silent(port())) {
      peer.send("10", nameAndVersion + "020000" + MqttPeer.text("a"));
      peer.expect(0x20, "0003").closed();
    }
  }

  @Test
  void httpRequestsAreSentOn() {
    try (HttpPeer http = new HttpPeer(port())) {
      assertThat(http.get("/own").expect(200).body()).isEqualTo("here");
      HttpPeer.Answer moved = http.post("/api/v1/topics/a%2Fb/messages?x=1", "message");
      assertThat(moved.expect(307).headers().firstValue("location"))
          .hasValue("//" + LEADER + "/api/v1/topics/a%2Fb/messages?x=1");
      http.get("/api/v1/topics", "Origin", "http://127.0.0.1:" + port()).expect(421);
      leader.set(Optional.empty());
      assertThat(http.get("/api/v1/topics").expect(503).headers().firstValue("retry-after"))
          .hasValue("1");
    }
  }

  @Test
  void aBrokerTakesItsPlaceAndGivesItBack() throws Exception {
    int port = port();
    try (Broker broker =
        Broker.open(BrokerConfig.defaults(64 << 20), Optional.empty(), Environment.system())) {
      for (int lead = 0; lead < 3; lead++) {
        Gateway leading = gateway.lead(broker, Authenticator.OPEN, List.of());
        try (Peer peer = Peer.pushed(port)) {
          leading.abort();
          peer.expectClosed();
        }
        try (Peer peer = Peer.connect(port)) {
          peer.send(7, new ClientFrame.Hello(2));
          peer.expectNack(7, 421, LEADER).expectClosed();
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "7b 22 74 22 3a 31 7d 0a",
        "10 ff ff ff ff ff ff",
        "10 05 ff ff 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00 00",
      })
  void othersAreClosed(String bytes) {
    try (MqttPeer peer = MqttPeer.silent(port())) {
      peer.raw(bytes).closed();
    }
  }
}
