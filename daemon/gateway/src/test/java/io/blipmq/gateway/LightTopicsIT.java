package io.blipmq.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.Durability;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Routing;
import io.blipmq.api.TopicOptions;
import io.blipmq.core.topic.LightEntry;
import io.blipmq.gateway.MqttPeer.Received;
import io.blipmq.wire.PublishEncoder;
import io.blipmq.wire.PublishHeader;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** QoS 0 messages for new names, on a broker that already has a crowd of topics. */
final class LightTopicsIT {
  private static final int CROWD = 2_100;

  private final RunningGateway gateway = RunningGateway.start();
  private MqttPeer reader;

  @BeforeEach
  void crowd() {
    for (int i = 0; i < CROWD; i++) {
      gateway.broker().admin().create("d/crowd" + i, TopicOptions.defaults());
    }
    reader = MqttPeer.five(gateway.port(), "reader").subscribe("d/#", "00");
  }

  @AfterEach
  void close() {
    gateway.close();
  }

  private void assertReceived(String topic, int number) {
    assertThat(reader.receive()).isEqualTo(new Received(topic, "" + number, false));
  }

  private boolean isLight(String topic) {
    return gateway.broker().findEntry(topic).orElseThrow() instanceof LightEntry;
  }

  @Test
  void mqttKeepsTheOrderAcrossLightAndAwakeTopics() {
    var topics =
        IntStream.range(0, 600).mapToObj(i -> (i % 7 == 0 ? "d/crowd" : "d/") + i % 200).toList();
    MqttPeer writer = MqttPeer.five(gateway.port(), "writer");
    IntStream.range(0, 600).forEach(i -> writer.publish(0, topics.get(i), 0, "", "" + i));
    writer.publish("d/1", "600");

    IntStream.range(0, 600).forEach(i -> assertReceived(topics.get(i), i));
    assertReceived("d/1", 600);
    assertThat(isLight("d/1")).isFalse();
    assertThat(isLight("d/2")).isTrue();
  }

  @Test
  void aNativeFrameWithSeveralMessagesGoesToALightTopic() {
    var header = new PublishHeader(false, Durability.MEMORY, 0, 0, 0, true, Routing.byKey());
    try (Peer peer = Peer.pushed(gateway.port())) {
      peer.send(out -> {
        int start = PublishEncoder.begin(out, 0, header, "d/a".getBytes(UTF_8));
        PublishEncoder.append(out, Message.builder("0").qos(QoS.AT_MOST_ONCE).build());
        PublishEncoder.append(out, Message.builder("1").qos(QoS.AT_MOST_ONCE).build());
        PublishEncoder.end(out, start, 2);
      });

      assertReceived("d/a", 0);
      assertReceived("d/a", 1);
    }
    assertThat(isLight("d/a")).isTrue();
  }
}
