package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.SubscribeOptions;
import io.blipmq.gateway.connection.balance.FewestLoops;
import io.blipmq.testkit.Sizes;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Connections that move from one event loop to the next whenever they have something to do. */
final class MovingConnectionsIT {
  private static final int LOOPS = 3;
  private static final int ROUNDS = Sizes.count(25);
  private static final int MESSAGES = 40;
  private static final String LARGE = "x".repeat(30_000);

  static Stream<Transport> transports() {
    return Stream.of(
        RestlessLoops.on(Transport.best()),
        RestlessLoops.on(
            new Transport(
                NioIoHandler.newFactory(), NioServerSocketChannel.class, FewestLoops::new)));
  }

  @ParameterizedTest
  @MethodSource("transports")
  void loseNothingAndKeepTheOrder(Transport transport) throws Exception {
    try (RunningGateway broker =
            RunningGateway.start(config -> config.withEventLoops(LOOPS), transport);
        ExecutorService clients =
            Executors.newThreadPerTaskExecutor(Thread.ofPlatform().factory())) {
      int port = broker.port();
      finish(
          List.of(
              clients.submit(() -> lines(port, "small", "")),
              clients.submit(() -> lines(port, "large", LARGE)),
              clients.submit(() -> mqtt(port, 0)),
              clients.submit(() -> mqtt(port, 1)),
              clients.submit(() -> mqtt(port, 2)),
              clients.submit(() -> frames(port)),
              clients.submit(() -> http(port)),
              clients.submit(() -> leaving(port))));
      Awaitility.await()
          .untilAsserted(() -> assertThat(broker.gateway().stats().connections()).isZero());
      Awaitility.await()
          .untilAsserted(() -> assertThat(broker.broker().stats().subscriptions()).isZero());
    }
  }

  private static void finish(List<Future<?>> clients)
      throws InterruptedException, ExecutionException {
    for (Future<?> client : clients) {
      client.get();
    }
  }

  private static void lines(int port, String topic, String padding) {
    try (Lines subscriber = Lines.connect(port);
        Lines publisher = Lines.connect(port)) {
      subscriber.done(Lines.subscribe(topic));
      for (int round = 0; round < ROUNDS; round++) {
        StringBuilder sent = new StringBuilder();
        for (int i = 0; i < MESSAGES; i++) {
          sent.append(Lines.sendAll(topic, round + "." + i + padding)).append('\n');
        }
        publisher.send(sent.toString().getBytes(StandardCharsets.UTF_8));
        for (int i = 0; i < MESSAGES; i++) {
          String command = Lines.sendAll(topic, round + "." + i + padding);
          subscriber.expect(Lines.delivered(command, (long) round * MESSAGES + i));
        }
        for (int i = 0; i < MESSAGES; i++) {
          publisher.expect(Lines.SUCCESS);
        }
      }
    }
  }

  private static void mqtt(int port, int qos) {
    String topic = "qos" + qos;
    try (MqttPeer subscriber = MqttPeer.three(port, "sub" + qos, true);
        MqttPeer publisher = MqttPeer.three(port, "pub" + qos, true)) {
      subscriber.subscribe(topic, "0" + qos);
      for (int round = 0; round < ROUNDS; round++) {
        for (int i = 1; i <= MESSAGES; i++) {
          publisher.publish(qos << 1, topic, i, "", "%02d.%02d".formatted(round, i));
        }
        List<String> identifiers = new ArrayList<>();
        for (int i = 1; i <= MESSAGES; i++) {
          String body = subscriber.next().body();
          String payload = "%02d.%02d".formatted(round, i);
          assertThat(body)
              .endsWith(HexFormat.of().formatHex(payload.getBytes(StandardCharsets.UTF_8)));
          identifiers.add(body.substring(MqttPeer.text(topic).length()).substring(0, 4));
        }
        settle(subscriber, qos, identifiers);
        for (int i = 1; qos > 0 && i <= MESSAGES; i++) {
          publisher.expect(qos == 1 ? 0x40 : 0x50, "%04x".formatted(i));
        }
        for (int i = 1; qos == 2 && i <= MESSAGES; i++) {
          publisher.send("62", "%04x".formatted(i)).expect(0x70, "%04x".formatted(i));
        }
      }
    }
  }

  private static void settle(MqttPeer subscriber, int qos, List<String> identifiers) {
    if (qos > 0) {
      identifiers.forEach(id -> subscriber.send(qos == 1 ? "40" : "50", id));
    }
    if (qos == 2) {
      identifiers.forEach(id -> subscriber.expect(0x62, id));
      identifiers.forEach(id -> subscriber.send("70", id));
    }
  }

  private static void frames(int port) {
    try (Peer subscriber = Peer.pushed(port);
        Peer publisher = Peer.pushed(port)) {
      Push.subscribe(subscriber, "frames", SubscribeOptions.unnamed(), ROUNDS * MESSAGES);
      for (int round = 0; round < ROUNDS; round++) {
        for (int i = 0; i < MESSAGES; i++) {
          Push.publish(publisher, i + 1L, "frames", Push.numbered(round * MESSAGES + i, 1).get(0));
        }
        for (int i = 0; i < MESSAGES; i++) {
          Push.confirm(publisher, i + 1L);
        }
      }
      List<String> texts = Push.deliveries(subscriber, ROUNDS * MESSAGES);
      for (int i = 0; i < texts.size(); i++) {
        assertThat(texts.get(i)).endsWith(":m" + i);
      }
    }
  }

  private static void http(int port) {
    try (RawHttp client = RawHttp.connect(port)) {
      for (int i = 0; i < ROUNDS * MESSAGES; i++) {
        client.send(
            "POST /api/v1/topics/web/messages HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\nhi");
        assertThat(client.status()).isEqualTo(200);
      }
    }
  }

  /** Goes while its connections are on the move, with messages on their way to it. */
  private static void leaving(int port) {
    for (int round = 0; round < ROUNDS; round++) {
      try (Lines subscriber = Lines.connect(port);
          Lines publisher = Lines.connect(port)) {
        subscriber.done(Lines.subscribe("left"));
        for (int i = 0; i < MESSAGES; i++) {
          publisher.send(Lines.sendAll("left", LARGE));
        }
      }
    }
  }
}
