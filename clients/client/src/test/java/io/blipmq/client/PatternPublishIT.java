package io.blipmq.client;

import static io.blipmq.testkit.contract.BrokerContract.cause;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.BlipMQ;
import io.blipmq.api.Confirmation;
import io.blipmq.api.ConnectOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.gateway.connection.auth.Authenticator;
import io.blipmq.gateway.connection.auth.Permissions;
import io.blipmq.gateway.connection.auth.Principal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A client that publishes to many names of a pattern topic, whose declaration it is not told of.
 */
final class PatternPublishIT {
  private static final Duration LONG = Duration.ofSeconds(30);

  private static final class Keys implements Authenticator {
    @Override
    public boolean required() {
      return true;
    }

    @Override
    public Optional<Principal> authenticate(String key) {
      Permissions oneLevel = Permissions.of(List.of("t/+"), List.of(), false);
      return Optional.of(new Principal(key, key.equals("root") ? Permissions.ALL : oneLevel));
    }
  }

  private final LoopbackBroker broker = LoopbackBroker.with(new Keys());
  private final CuttingProxy proxy = new CuttingProxy(broker.port());
  private final BlipMQ root =
      BlipMQ.connect(ConnectOptions.to("127.0.0.1:" + broker.port()).withApiKey("root"));
  private final BlipMQ client =
      BlipMQ.connect(ConnectOptions.to(proxy.address()).withApiKey("client"));

  @BeforeEach
  void declare() {
    root.topics().create("t/own", TopicOptions.defaults());
    root.topics().create("t/#", TopicOptions.defaults());
  }

  @AfterEach
  void close() {
    client.close();
    root.close();
    proxy.close();
    broker.close();
  }

  /** Lets the client find the pattern topic, and then keeps frames from being confirmed. */
  private void collectInOneFrame() throws InterruptedException {
    for (int i = 0; i < 40; i++) {
      client.publish("t/" + i, "early");
    }
    proxy.hold();
  }

  private CompletableFuture<Confirmation> send(String name) {
    return client.topic(name).publishAsync(Message.of(name));
  }

  @Test
  void newNamesShareFrames() throws InterruptedException {
    collectInOneFrame();
    long before = broker.receivedBytes();
    List<CompletableFuture<Confirmation>> sent =
        IntStream.range(0, 2_000).mapToObj(i -> send("t/" + i)).toList();
    proxy.release();

    assertThat(sent.stream().map(one -> one.join().offset()))
        .containsExactlyElementsOf(IntStream.range(40, 2_040).mapToObj(i -> (long) i).toList());
    // The header of a frame takes 41 bytes.
    assertThat(broker.receivedBytes() - before).isLessThan(2_000 * 41);
  }

  @Test
  void eachNameOfAFrameHasItsOwnPermissionAndTopic() throws InterruptedException {
    collectInOneFrame();
    try (Consumer consumer = root.subscribe("t/#", SubscribeOptions.unnamed())) {
      List<String> names = new ArrayList<>();
      List<CompletableFuture<Confirmation>> sent = new ArrayList<>();
      for (int i = 0; i < 30; i++) {
        names.add(List.of("t/" + i, "t/own", "t/secret/" + i).get(i % 3));
        sent.add(send(names.getLast()));
      }
      proxy.release();
      for (int i = 0; i < 30; i += 3) {
        assertThat(sent.get(i).join().offset()).isEqualTo(40 + i / 3);
        assertThat(sent.get(i + 1).join().offset()).isEqualTo(i / 3);
        assertThat(cause(sent.get(i + 2)))
            .isInstanceOf(BlipException.NotPermitted.class)
            .hasMessageContaining(names.get(i + 2));
      }
      for (int i = 0; i < 20; i++) {
        Delivery one = consumer.receive(LONG).orElseThrow();
        assertThat(one.topic()).isEqualTo(one.text()).doesNotContain("secret");
      }
    }
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void eachNameKeepsItsOrderThroughTheSearchAReconnectAndADeletion(QoS qos)
      throws InterruptedException {
    try (Consumer consumer = root.subscribe("t/#", SubscribeOptions.group("g"))) {
      Map<String, Integer> next = new HashMap<>();
      for (int round = 0; round < 3; round++) {
        for (int i = 1_000 * round; i < 1_000 * (round + 1); i++) {
          Message message = Message.builder(Integer.toString(i / 50)).qos(qos).build();
          var ignored = client.topic("t/" + i % 50).publishAsync(message);
          if (round == 1 && i % 1_000 == 500 && qos == QoS.AT_LEAST_ONCE) {
            proxy.cut();
          }
        }
        for (int i = 0; i < 1_000; i++) {
          Delivery one = consumer.receive(LONG).orElseThrow();
          assertThat(Integer.parseInt(one.text()))
              .isEqualTo(next.merge(one.topic(), 1, Integer::sum) - 1);
          consumer.ack(one);
        }
        if (round == 1) {
          root.topics().delete("t/#");
        }
      }
    }
  }
}
