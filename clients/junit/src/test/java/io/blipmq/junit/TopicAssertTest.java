package io.blipmq.junit;

import static io.blipmq.junit.TopicAssert.assertTopic;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Message;
import io.blipmq.api.Settlement;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

@BlipMQTest
final class TopicAssertTest {
  @Test
  void waitsForListenersOnOtherThreads(BlipMQ broker) throws InterruptedException {
    broker.topic("orders").publish("one pair of shoes");
    broker.topic("orders").publish("two hats");
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
        Consumer billing = broker.topic("orders").subscribe("billing");
        var work =
            billing.listen(
                threads,
                ListenOptions.concurrent(1),
                order -> broker.topic("bills").publish("for " + order.text()))) {
      assertTopic(broker, "bills").hasMessages("for one pair of shoes", "for two hats");
      assertTopic(broker, "orders").hasLag("billing", 0).hasDeadLetters("billing");
      assertThat(work.ended()).isNotDone();
    }
  }

  @Test
  void seesDeadLettersAndWhatIsNotSettled(BlipMQ broker) throws InterruptedException {
    broker.topic("orders").publish(Message.builder("two hats").key("ann").build());
    broker.topic("orders").publish("a scarf");
    try (Consumer billing = broker.topic("orders").subscribe("billing")) {
      billing.settle(new Settlement.Reject(List.of(billing.receive()))).join();
    }
    assertTopic(broker, "orders")
        .hasMessages("two hats", "a scarf")
        .hasLag("billing", 1)
        .hasDeadLetters("billing", "two hats");
    assertThat(assertTopic(broker, "orders").messages().getFirst().key()).hasValue("ann");
  }

  @Test
  void takesThePatternOfAGroup(BlipMQ broker) throws InterruptedException {
    try (Consumer billing = broker.subscribe("orders/#", "billing")) {
      for (String order : List.of("1", "2")) {
        broker.topic("orders/" + order).publish("order " + order);
        billing.settle(new Settlement.Reject(List.of(billing.receive()))).join();
      }
    }
    broker.topic("orders/3").publish("order 3");
    assertTopic(broker, "orders/#")
        .hasLag("billing", 1)
        .hasDeadLetters("billing", "order 1", "order 2");
  }

  @Test
  void saysWhatIsThereInstead(BlipMQ broker) throws InterruptedException {
    broker.topic("orders").publish("two hats");
    Thread.currentThread().interrupt(); // so that it does not wait
    assertThatThrownBy(() -> assertTopic(broker, "orders").hasLag("billing", 0))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("lag of group billing on topic orders")
        .hasMessageContaining("OptionalLong.empty");
    assertThat(Thread.interrupted()).isTrue();
  }
}
