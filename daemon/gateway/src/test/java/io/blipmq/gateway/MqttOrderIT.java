package io.blipmq.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.gateway.MqttPeer.Received;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A subscriber gets a publisher's messages in order: across topics, and beside retained ones. */
final class MqttOrderIT {
  private static final int RETAINED_QOS_1 = 3;

  private final KeptLog log = new KeptLog();
  private RunningGateway gateway = RunningGateway.withLog(log);

  @AfterEach
  void close() {
    gateway.close();
  }

  private MqttPeer client(String id, boolean clean) {
    return MqttPeer.three(gateway.port(), id, clean);
  }

  private void restartIf(boolean restart) {
    if (restart) {
      gateway.close();
      gateway = RunningGateway.withLog(log);
    }
  }

  private static void expectNumbers(MqttPeer reader, int count) {
    for (int i = 0; i < count; i++) {
      assertThat(reader.receive()).isEqualTo(new Received("o/" + i % 3, "" + i, false));
    }
  }

  @Test
  void aBurstAtQos0KeepsItsOrderAcrossTopics() {
    MqttPeer reader = client("host", true).subscribe("o/#", "00");
    StringBuilder burst = new StringBuilder();
    for (int i = 0; i < 10; i++) {
      burst.append("3006").append(MqttPeer.text("o/" + i % 3)).append("3").append(i);
    }
    client("node", true).raw(burst.toString());
    expectNumbers(reader, 10);
  }

  @ParameterizedTest(name = "restart: {0}")
  @ValueSource(booleans = {false, true})
  void aBacklogKeepsItsOrderAcrossTopics(boolean restart) {
    client("historian", false).subscribe("o/#", "01").disconnect();
    MqttPeer node = client("node", true);
    for (int i = 0; i < 10; i++) {
      node.publish("o/" + i % 3, "" + i);
    }
    restartIf(restart);
    expectNumbers(client("historian", false), 10);
  }

  @Test
  void aRetainedMessageIsNotSentBeforeTheJournalHasIt() {
    HeldLog held = new HeldLog();
    gateway.close();
    gateway = RunningGateway.withLog(held);
    MqttPeer writer = client("writer", true);
    writer
        .publish(RETAINED_QOS_1, "t", 1, "", "1")
        .publish(RETAINED_QOS_1, "t", 2, "", "2")
        .nothing();
    MqttPeer reader = client("reader", true).subscribe("t", "01").nothing();
    held.store();
    assertThat(List.of(reader.receive(), reader.receive()))
        .containsExactly(new Received("t", "1", false), new Received("t", "2", false));
    reader.nothing();
  }

  @ParameterizedTest(name = "restart: {0}")
  @ValueSource(booleans = {false, true})
  void resubscribingSendsTheRetainedMessageAfterTheBacklog(boolean restart) {
    client("panel", false).subscribe("t/#", "01").disconnect();
    MqttPeer writer = client("writer", true);
    for (int i = 1; i <= 3; i++) {
      writer.publish(RETAINED_QOS_1, "t/a", i, "", "" + i).next();
    }
    restartIf(restart);
    // It takes one message at a time, so that the backlog is still there when it subscribes.
    MqttPeer panel = MqttPeer.five(gateway.port(), "panel", false, "11ffffffff210001");
    panel.message(0x32, "t/a", 1, "1").subscribe("t/#", "01").raw("40020001");
    assertThat(List.of(panel.receive(), panel.receive(), panel.receive()))
        .containsExactly(
            new Received("t/a", "2", false),
            new Received("t/a", "3", false),
            new Received("t/a", "3", true));
    panel.nothing();
  }

  @Test
  void aNewerMessageWaitsForTheRetainedOnes() {
    MqttPeer writer = client("writer", true);
    writer.publish(RETAINED_QOS_1, "t/a", 1, "", "a").next();
    writer.publish(RETAINED_QOS_1, "t/b", 2, "", "old").next();
    MqttPeer reader =
        MqttPeer.five(gateway.port(), "reader", true, "210001").subscribe("t/#", "01");
    reader.message(0x33, "t/a", 1, "a");
    writer.publish(0, "t/b", 0, "", "new").nothing();
    reader.nothing().raw("40020001");
    assertThat(List.of(reader.receive(), reader.receive()))
        .containsExactly(new Received("t/b", "old", true), new Received("t/b", "new", false));
  }

  @Test
  void subscribersInTheMiddleOfAStreamNeverSeeAValueGoBack() {
    HeldLog held = new HeldLog();
    gateway.close();
    gateway = RunningGateway.withLog(held);
    MqttPeer writer = client("writer", true);
    for (int round = 0; round < 100; round++) {
      String topic = "t/" + round;
      MqttPeer reader = client("reader", true);
      for (int i = 1; i <= 4; i++) {
        writer.publish(RETAINED_QOS_1, topic, i, "", "" + i);
      }
      writer.nothing();
      CompletableFuture<Void> stored = CompletableFuture.runAsync(held::store);
      reader.subscribe(topic, "00");
      List<String> values = new ArrayList<>();
      while (!values.contains("4")) {
        values.add(reader.receive().payload());
      }
      stored.join();
      for (int i = 1; i <= 4; i++) {
        writer.next();
      }
      writer.publish(0, topic, 0, "", "5");
      while (!values.contains("5")) {
        values.add(reader.receive().payload());
      }
      assertThat(values).isSorted();
      reader.disconnect();
    }
  }
}
