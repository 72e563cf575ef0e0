package io.blipmq.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.QoS;
import io.blipmq.api.Retention;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import io.blipmq.api.WhenFull;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A subscriber without a group can prefetch a limited number of bytes. */
final class LargeMessagesIT {
  private static final Duration LONG = Duration.ofSeconds(60);
  private static final int COUNT = 60;
  private static final SubscribeOptions BOUNDED = SubscribeOptions.unnamed();
  private static final byte[] PICTURE = new byte[1 << 20];

  private final LoopbackBroker server = LoopbackBroker.inMemory();
  private final CuttingProxy link = new CuttingProxy(server.port());
  private final BlipMQ writer = server.connect();
  private final BlipMQ reader = BlipMQ.connect(link.address());

  @AfterEach
  void close() {
    reader.close();
    writer.close();
    link.close();
    server.close();
  }

  private void publish(QoS qos) throws InterruptedException {
    for (int i = 0; i < COUNT; i++) {
      writer.publish("pictures", Message.builder(PICTURE).qos(qos).build());
    }
  }

  private long delivered() {
    return writer.topics().describe("pictures").subscriptions().getFirst().delivered();
  }

  @ParameterizedTest
  @EnumSource
  void holdsOneWindowUntilTheProgramReads(QoS qos) throws InterruptedException {
    Consumer pictures = reader.subscribe("pictures", BOUNDED);
    publish(qos);
    await().atMost(LONG).until(() -> delivered() >= 24);
    pictures.positions();
    assertThat(delivered()).isEqualTo(24);

    // Messages that are taken and not yet acknowledged do not count.
    for (int i = 0; i < COUNT; i++) {
      assertThat(pictures.receive().offset()).isEqualTo(i);
    }
  }

  @Test
  void aPredicateSeesBeyondTheWindow() throws InterruptedException {
    Consumer pictures = reader.subscribe("pictures", BOUNDED);
    publish(QoS.AT_LEAST_ONCE);
    assertThat(pictures.receiveMatching(one -> one.offset() == COUNT - 1).size())
        .isEqualTo(PICTURE.length);
    assertThat(pictures.receive().offset()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"fixed", "group", "jobs", "priority"})
  void everyPrefetchIsBoundedInBytes(String kind) throws InterruptedException {
    SubscribeOptions options =
        switch (kind) {
          case "fixed" -> BOUNDED;
          case "group" -> SubscribeOptions.group("g");
          case "jobs" -> SubscribeOptions.group("g").forJobs();
          default -> BOUNDED.withPriority("pictures");
        };
    Consumer pictures = reader.subscribe("pictures", options.withPrefetch(40));
    publish(QoS.AT_LEAST_ONCE);
    await().atMost(LONG).until(() -> delivered() >= 24);
    pictures.positions();
    assertThat(delivered()).isEqualTo(24);

    for (int i = 0; i < COUNT; i++) {
      Delivery next = pictures.receive();
      pictures.ack(next);
      assertThat(next.offset()).isEqualTo(i);
    }
  }

  @Test
  void anAdaptivePrefetchRenewsItsBytes() throws InterruptedException {
    Consumer pictures = reader.subscribe("pictures", "g");
    publish(QoS.AT_LEAST_ONCE);
    for (int i = 0; i < COUNT; i++) {
      pictures.ack(pictures.receive());
    }
  }

  @Test
  @Tag("slow")
  void smallMessagesOfAPatternStayBehindLargeOnesThroughAReconnect() throws InterruptedException {
    // By default, a topic in memory keeps too little history for a subscriber to resume.
    var everything = new Retention(COUNT, 0, Duration.ofDays(1));
    writer
        .topics()
        .create("camera/0", TopicOptions.defaults().withRetention(everything, WhenFull.BLOCK));
    Consumer all = reader.subscribe("camera/#", BOUNDED);
    for (int i = 0; i < COUNT; i++) {
      writer.publish("camera/0", PICTURE);
      writer.publish("camera/1", "caption");
    }
    link.cut();
    for (int i = 0; i < 2 * COUNT; i++) {
      Delivery next = all.receive();
      all.ack(next);
      assertThat(next.topic() + "@" + next.offset()).isEqualTo("camera/" + i % 2 + "@" + i / 2);
    }
  }

  @Test
  void retainedValuesMayExceedTheWindow() throws InterruptedException {
    for (int i = 0; i < 30; i++) {
      writer.publish("camera/" + i, Message.builder(PICTURE).retained().build());
    }
    Consumer all = reader.subscribe("camera/#", BOUNDED.withRetained());
    assertThat(all.stream().limit(30).map(Delivery::topic).distinct()).hasSize(30);
  }
}
