package io.blipmq.junit;

import static io.blipmq.junit.TopicAssert.assertTopic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

@BlipMQTest
final class TestClockTest {
  private final BlipMQ broker;
  private final TestClock clock;

  TestClockTest(BlipMQ broker, TestClock clock) {
    this.broker = broker;
    this.clock = clock;
  }

  @Test
  void aMessageExpiresWhenItsTtlIsOver() throws InterruptedException {
    broker.topic("orders").publish(Message.builder("two hats").ttl(Duration.ofHours(1)).build());
    clock.advance(Duration.ofHours(1).minusMillis(1));
    assertTopic(broker, "orders").hasMessages("two hats");
    clock.advance(Duration.ofMillis(1));
    assertTopic(broker, "orders").hasMessages();
  }

  @Test
  void aDelayedMessageComesWhenItIsDue() throws InterruptedException {
    broker.topic("orders").publish(Message.builder("two hats").delay(Duration.ofDays(1)).build());
    clock.advance(Duration.ofDays(1).minusMillis(1));
    assertTopic(broker, "orders").hasMessages();
    clock.advance(Duration.ofMillis(1));
    assertTopic(broker, "orders").hasMessages("two hats");
  }

  @Test
  void anIdleConsumerDoesNotHoldUpItsGroupWhileTheClockIsStopped() throws InterruptedException {
    try (Consumer idle = broker.topic("orders").subscribe("billing");
        Consumer waiting = broker.topic("orders").subscribe("billing")) {
      assertThat(idle.receive(Duration.ZERO)).isEmpty();
      CompletableFuture<Delivery> next = waiting.receiveAsync();

      broker.topic("orders").publish("two hats");

      assertThat(next.join().text()).isEqualTo("two hats");
    }
  }

  @Test
  void aValueLeavesTheFilterWhileTheClockIsStopped() throws InterruptedException {
    broker.topic("flag").publish(Message.builder("on").key("eu").retained().build());
    var options = SubscribeOptions.unnamed().withRemovals().withFilter("key == 'eu'");
    try (Consumer flags = broker.subscribe("flag", options)) {
      assertThat(flags.receive().text()).isEqualTo("on");
      CompletableFuture<String> next = flags.receiveAsync().thenApply(Delivery::text);

      broker.topic("flag").publish(Message.builder("on").key("us").retained().build());

      assertThat(next).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("");
    }
  }

  @Test
  void anExpiredValueIsRemovedWhenTheClockMoves() throws InterruptedException {
    broker
        .topic("flag")
        .publish(Message.builder("on").ttl(Duration.ofMinutes(1)).retained().build());
    try (Consumer flags = broker.subscribe("flag", SubscribeOptions.unnamed().withRemovals())) {
      assertThat(flags.receive().text()).isEqualTo("on");
      CompletableFuture<String> next = flags.receiveAsync().thenApply(Delivery::text);

      clock.advance(Duration.ofMinutes(2));

      assertThat(next).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("");
    }
  }

  @Test
  void aFailedMessageComesAgainAfterItsBackoff() throws InterruptedException {
    broker.topic("orders").publish("two hats");
    var options = SubscribeOptions.group("billing").withRetryBackoff(Duration.ofSeconds(5));
    try (Consumer billing = broker.subscribe("orders", options)) {
      billing.nack(billing.receive());
      clock.advance(Duration.ofMillis(4_999));
      assertThat(billing.tryReceive()).isEmpty();
      clock.advance(Duration.ofMillis(1));
      assertThat(billing.tryReceive()).map(Delivery::attempt).hasValue(2);
    }
  }

  @Test
  void oneMoveCoversTheAckDeadlineAndTheBackoffBehindIt() throws InterruptedException {
    broker.topic("orders").publish("two hats");
    var options = SubscribeOptions.group("billing").withAckDeadline(Duration.ofSeconds(30));
    try (Consumer billing = broker.subscribe("orders", options)) {
      billing.receive();
      clock.advance(Duration.ofSeconds(31));
      assertThat(billing.tryReceive()).map(Delivery::attempt).hasValue(2);
    }
  }

  @Test
  void timeDoesNotGoBack() {
    assertThatThrownBy(() -> clock.advance(Duration.ZERO))
        .hasMessage("can't advance by PT0S; use 1 ms or more");
  }
}
