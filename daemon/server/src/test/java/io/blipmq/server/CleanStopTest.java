package io.blipmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.BrokerSettings;
import io.blipmq.api.BrowseOptions;
import io.blipmq.api.Consumer;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.Message;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a clean stop leaves in a real journal. */
final class CleanStopTest {
  @TempDir Path folder;

  @Test
  void theOffsetsOfQos0MessagesAreNotUsedAgain() throws InterruptedException {
    Message brief = Message.builder("brief").qos(QoS.AT_MOST_ONCE).build();
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      blip.publish("t", "stored");
    }
    for (int run = 1; run <= 3; run++) {
      try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder));
          Consumer all =
              blip.subscribe("t", SubscribeOptions.unnamed().from(StartPosition.earliest()))) {
        blip.publish("t", brief);
        assertThat(all.receive().text()).isEqualTo("stored");
        assertThat(all.receive().offset()).isEqualTo(run);
      }
    }
  }

  @Test
  void lostQos0MessagesChangeNoLagAndNoFigureOfStoredMessages() throws InterruptedException {
    Message brief = Message.builder("brief").qos(QoS.AT_MOST_ONCE).build();
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      blip.subscribe("queue", SubscribeOptions.group("g")).close();
      blip.publish("plain", "stored");
      for (String topic : List.of("queue", "mixed")) {
        blip.publish(topic, "stored");
        blip.publish(topic, brief);
      }
    }
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      assertThat(blip.admin().describe("queue").subscriptions().getFirst().lag()).isOne();
      for (String topic : List.of("plain", "queue", "mixed")) {
        assertThat(blip.admin().describe(topic).published()).as(topic).isOne();
        assertThat(blip.admin().describe(topic).bytes()).as(topic).isPositive();
      }
      assertThat(blip.subscribe("queue", SubscribeOptions.group("g")).receive(Duration.ZERO))
          .isPresent();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aTopicOfQos0MessagesIsEmptyAfterEachRestart(boolean hasRetention)
      throws InterruptedException {
    TopicOptions options = TopicOptions.defaults();
    for (int run = 0; run < 3; run++) {
      try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
        if (run == 0) {
          blip.topics()
              .create("t", hasRetention ? options.withRetention(Retention.ofMessages(9)) : options);
        }
        assertThat(blip.admin().describe("t").depth()).isZero();
        assertThat(blip.admin().describe("t").partitions().getFirst().nextOffset()).isEqualTo(run);
        blip.publish("t", Message.builder("brief").qos(QoS.AT_MOST_ONCE).build());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostQos0MessagesDoNotFillAQueue(boolean byRetention) throws InterruptedException {
    TopicOptions options =
        byRetention
            ? TopicOptions.defaults().withRetention(Retention.ofMessages(1), WhenFull.FAIL)
            : TopicOptions.defaults().withCapacity(1).withOverflow(OverflowPolicy.FAIL);
    Message brief = Message.builder("brief").qos(QoS.AT_MOST_ONCE).build();
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      blip.topics().create("t", options);
      blip.subscribe("t", SubscribeOptions.group("g")).close();
      blip.publish("t", brief);
      blip.publish("other", brief);
    }
    try (BlipMQ blip = BlipMQ.open(EmbeddedOptions.journaled(folder))) {
      blip.publish("t", "next");
      assertThat(blip.subscribe("t", SubscribeOptions.group("g")).receive().text())
          .isEqualTo("next");
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"BLOCK", "FAIL"})
  void lostQos0MessagesTakeNoRoomOfASubscriberThatLimitsPublishers(OverflowPolicy policy)
      throws InterruptedException {
    SubscribeOptions limiting =
        SubscribeOptions.unnamed()
            .from(StartPosition.earliest())
            .withCapacity(2)
            .withOverflow(policy);
    try (BlipMQ blip = open()) {
      blip.publish("t", "stored");
      try (Consumer reader = blip.subscribe("t", limiting)) {
        reader.ack(reader.receive());
        blip.publish("t", brief());
      }
    }
    try (BlipMQ blip = open();
        Consumer reader = blip.subscribe("t", limiting)) {
      assertThat(blip.topic("t").publishAsync(Message.of("next")))
          .succeedsWithin(Duration.ofSeconds(20));
      assertThat(reader.receive().text()).isEqualTo("stored");
      assertThat(reader.receive().text()).isEqualTo("next");
    }
  }

  @Test
  void aTopicThatNoLongerBlocksDoesNotUseItsOffsetsAgain() throws InterruptedException {
    try (BlipMQ blip = open()) {
      blip.topics()
          .create(
              "t", TopicOptions.defaults().withRetention(Retention.ofMessages(9), WhenFull.BLOCK));
      blip.subscribe("t", SubscribeOptions.unnamed()).close();
      blip.topics().alter("t", TopicOptions.defaults());
      blip.publish("t", brief());
    }
    try (BlipMQ blip = open()) {
      assertThat(blip.admin().describe("t").partitions().getFirst().nextOffset()).isOne();
    }
  }

  @Test
  void aRetentionByAgeKeepsCheckpointedMessagesBeforeLostOnes() throws InterruptedException {
    try (BlipMQ blip = open()) {
      create(blip, new Retention(0, 0, Duration.ofDays(7)));
      blip.publish("t", "stored");
      // This much makes the stop write a checkpoint.
      for (int i = 0; i < 50; i++) {
        blip.publish("other", "x".repeat(100_000));
      }
    }
    try (BlipMQ blip = open()) {
      blip.publish("t", brief());
    }
    try (BlipMQ blip = open()) {
      assertThat(kept(blip)).containsExactly("stored");
    }
  }

  @Test
  void aRetentionByBytesPassesTheOffsetsOfLostMessages() throws InterruptedException {
    try (BlipMQ blip = open()) {
      create(blip, new Retention(0, 1_000, Duration.ZERO));
      blip.publish("t", "stored");
      blip.publish("t", brief());
    }
    List<String> before;
    try (BlipMQ blip = open()) {
      for (int i = 0; i < 45; i++) {
        blip.publish("t", "m" + i);
      }
      before = kept(blip);
      assertThat(before).endsWith("m43", "m44").doesNotContain("stored", "m0");
    }
    try (BlipMQ blip = open()) {
      assertThat(kept(blip)).isEqualTo(before);
    }
  }

  @Test
  void aRetentionByAgePassesTheOffsetsOfLostMessages() throws InterruptedException {
    for (int run = 0; run < 6; run++) {
      try (BlipMQ blip = open()) {
        blip.publish("t", "old");
        blip.publish("t", brief());
      }
    }
    try (BlipMQ blip = open()) {
      long end = System.currentTimeMillis() + 1;
      await().until(() -> System.currentTimeMillis() > end);
      Retention instant = new Retention(0, 0, Duration.ofMillis(1));
      blip.topics().alter("t", TopicOptions.defaults().withRetention(instant));
      assertThat(kept(blip)).isEmpty();
      assertThat(blip.admin().describe("t").depth()).isZero();
    }
  }

  @Test
  void aListIsReadAcrossTheOffsetsOfLostMessages() throws Exception {
    try (BlipMQ blip = open()) {
      blip.publish("t", "stored");
      blip.publish("t", brief());
    }
    try (BlipMQ blip = listen()) {
      assertThat(redis(blip, "LRANGE t 0 -1")).startsWith("*1\r\n$6\r\nstored\r\n");
    }
  }

  @Test
  void lostQos0MessagesAtItsEndAreNoEntriesOfAStream() throws Exception {
    try (BlipMQ blip = listen()) {
      redis(blip, "XADD t * field stored");
      blip.publish("t", brief());
    }
    try (BlipMQ blip = listen()) {
      assertThat(redis(blip, "XLEN t")).startsWith(":1\r\n");
      assertThat(redis(blip, "XTRIM t MAXLEN 1")).startsWith(":0\r\n");
      assertThat(redis(blip, "XREAD STREAMS t +")).contains("stored");
    }
  }

  private static String redis(BlipMQ blip, String command) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), blip.port().orElseThrow())) {
      String[] words = command.split(" ", -1);
      StringBuilder request = new StringBuilder("*" + words.length + "\r\n");
      for (String word : words) {
        request.append("$" + word.length() + "\r\n" + word + "\r\n");
      }
      request.append("*1\r\n$4\r\nQUIT\r\n");
      socket.getOutputStream().write(request.toString().getBytes(UTF_8));
      return new String(socket.getInputStream().readAllBytes(), UTF_8);
    }
  }

  private BlipMQ listen() {
    return BlipMQ.open(
        EmbeddedOptions.journaled(folder), BrokerSettings.defaults().withListen("0"));
  }

  private BlipMQ open() {
    return BlipMQ.open(EmbeddedOptions.journaled(folder));
  }

  private static Message brief() {
    return Message.builder("brief").qos(QoS.AT_MOST_ONCE).build();
  }

  private static void create(BlipMQ blip, Retention retention) {
    blip.topics().create("t", TopicOptions.defaults().withRetention(retention));
  }

  private static List<String> kept(BlipMQ blip) {
    // A new subscriber makes the broker apply the retention now.
    blip.subscribe("t", SubscribeOptions.unnamed().from(StartPosition.earliest())).close();
    return blip.admin().browse("t", BrowseOptions.oldest().withMax(100)).messages().stream()
        .map(entry -> entry.message().text())
        .toList();
  }
}
