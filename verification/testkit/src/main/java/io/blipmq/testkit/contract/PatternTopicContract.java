package io.blipmq.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.blipmq.api.BlipException;
import io.blipmq.api.CancelSignal;
import io.blipmq.api.Cancellation;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Job;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.Message;
import io.blipmq.api.Position;
import io.blipmq.api.QoS;
import io.blipmq.api.Settlement;
import io.blipmq.api.StartPosition;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Topics that store many names. The message "b1" is published to "orders/b". */
public abstract class PatternTopicContract extends BrokerContract {
  private static final String ALL = "orders/#";
  private static final String A = "orders/a";
  private static final String B = "orders/b";
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private void declare() {
    blip.topics().create(ALL, TopicOptions.defaults());
  }

  private static SubscribeOptions options(boolean grouped) {
    return (grouped ? GROUP : SubscribeOptions.unnamed()).withPrefetch(16);
  }

  private void send(String texts) throws InterruptedException {
    for (String text : List.of(texts.split(" "))) {
      blip.publish("orders/" + text.charAt(0), text);
    }
  }

  private void retain(String topic, String text) throws InterruptedException {
    blip.publish(topic, Message.builder(text).retained().build());
  }

  /** Receives these messages, and checks that each shows its own topic. */
  private static List<Delivery> expect(Consumer consumer, String texts)
      throws InterruptedException {
    List<Delivery> got = new ArrayList<>();
    for (String text : List.of(texts.split(" "))) {
      Delivery one = next(consumer);
      assertThat(one.topic() + " " + one.text()).isEqualTo("orders/" + text.charAt(0) + " " + text);
      got.add(one);
    }
    return got;
  }

  private static void accept(Consumer consumer, List<Delivery> deliveries) {
    consumer.settle(new Settlement.Accept(deliveries)).join();
  }

  private static long lag(Consumer consumer) {
    return consumer.positions().stream().mapToLong(Position::lag).sum();
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void deliveriesShowTheirNamesAndShareOffsets(QoS qos) throws InterruptedException {
    declare();
    try (Consumer consumer = blip.subscribe("#", SubscribeOptions.unnamed())) {
      for (String text : List.of("a0", "a1", "b2", "ü3", "a4")) {
        blip.publish("orders/" + text.charAt(0), Message.builder(text).qos(qos).build());
      }
      List<Delivery> got = expect(consumer, "a0 a1 b2 ü3 a4");
      assertThat(got).extracting(Delivery::offset).containsExactly(0L, 1L, 2L, 3L, 4L);
      assertThat(got).extracting(Delivery::storedIn).containsOnly(ALL);
      assertThat(got).allMatch(one -> one.headers().size() == 0);
      consumer.ack(got);
      assertThat(consumer.positions())
          .extracting(Position::topic, Position::committed)
          .containsExactly(tuple(ALL, 5L));

      blip.publish("other", got.getFirst().message());
      blip.publish(B, got.getFirst().message());
      assertThat(List.of(next(consumer), next(consumer)))
          .extracting(Delivery::topic, Delivery::storedIn)
          .containsExactlyInAnyOrder(tuple("other", "other"), tuple(B, ALL));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aCumulativeAcknowledgementCoversOneName(boolean grouped) throws InterruptedException {
    declare();
    try (Consumer consumer = blip.subscribe(ALL, options(grouped))) {
      send("a0 b1 a2 b3 a4 a5");
      List<Delivery> got = expect(consumer, "a0 b1 a2 b3 a4 a5");
      consumer.settle(new Settlement.AcceptThrough(got.get(4))).join();
      assertThat(lag(consumer)).isEqualTo(3);
      consumer.settle(Settlement.Retry.now(List.of(got.get(1), got.get(3), got.get(5)))).join();
      assertThat(expect(consumer, "b1 b3 a5")).extracting(Delivery::attempt).containsOnly(2);
    }
  }

  @Test
  void aCopyOfADeliverySettlesOnlyAMessageOfItsName() throws InterruptedException {
    declare();
    try (Consumer consumer = blip.subscribe(ALL, options(true))) {
      send("a0 b1");
      Message first = expect(consumer, "a0 b1").getFirst().message();
      var wrong = new Settlement.Accept(List.of(new Delivery(A, 0, 1, 1, first)));
      assertThat(cause(consumer.settle(wrong))).isInstanceOf(BlipException.InvalidRequest.class);
      accept(consumer, List.of(new Delivery(A, 0, 0, 1, first)));
      assertThat(consumer.positions().getFirst().committed()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a0", "b0"})
  void aDeliveryFromBeforeTheDeclarationSettlesNothingAfterIt(String later)
      throws InterruptedException {
    try (Consumer consumer = blip.subscribe(ALL, options(true))) {
      send("a-before");
      List<Delivery> before = expect(consumer, "a-before");
      accept(consumer, before);
      declare();
      send("a-handover");
      Delivery handover = next(consumer);
      assertThat(handover.storedIn()).isEqualTo(ALL);
      send(later);
      expect(consumer, later);

      var stale = new Delivery(A, 0, later.equals("a0") ? 0 : 1, 1, before.getFirst().message());
      assertThat(cause(consumer.settle(new Settlement.Accept(List.of(stale)))))
          .isInstanceOf(BlipException.InvalidRequest.class);
      assertThat(lag(consumer)).isEqualTo(2);
    }
  }

  @Test
  void aRetryTakesBackTheLaterMessagesOfItsKeyInAllNames() throws InterruptedException {
    declare();
    try (Consumer consumer = blip.subscribe(ALL, options(true))) {
      blip.publish(A, Message.builder("a0").key("k").build());
      blip.publish(B, Message.builder("b1").key("k").build());
      List<Delivery> first = expect(consumer, "a0");
      lag(consumer);
      consumer.settle(Settlement.Retry.now(first)).join();
      accept(consumer, expect(consumer, "a0"));
      accept(consumer, expect(consumer, "b1"));
      assertThat(lag(consumer)).isZero();
    }
  }

  @Test
  void aConcurrentListenerKeepsAKeyInOrderAcrossNames() throws InterruptedException {
    declare();
    var begun = new LinkedBlockingQueue<String>();
    var returns = new Semaphore(0);
    try (Consumer consumer = blip.subscribe(ALL, options(false))) {
      blip.publish(A, Message.builder("a0").key("k").build());
      blip.publish(B, Message.builder("b1").key("k").build());
      blip.publish(B, Message.builder("b2").key("other").build());
      Listening listening =
          consumer.listen(
              ListenOptions.concurrent(2),
              delivery -> {
                begun.add(delivery.text());
                returns.acquire();
              });
      List<String> first = List.of(begun.take(), begun.take());
      returns.release(3);
      assertThat(first).containsExactlyInAnyOrder("a0", "b2");
      assertThat(listening.drain(LONG)).isTrue();
      assertThat(begun).containsExactly("b1");
    }
  }

  @ParameterizedTest
  @EnumSource(QoS.class)
  void aDrainWaitsForAllMessagesOfItsNames(QoS qos) throws InterruptedException {
    declare();
    List<String> heard = new CopyOnWriteArrayList<>();
    var returns = new Semaphore(0);
    try (Consumer consumer = blip.subscribe("orders/+", options(false).withQos(qos))) {
      Listening listening =
          consumer.listen(delivery -> {
            returns.acquire();
            heard.add(delivery.text());
          });
      send("a0 b1 a2");
      blip.publish("orders/a/other", "not for this reader");
      returns.release(2);
      assertThat(listening.drain(Duration.ofMillis(50))).isFalse();
      returns.release();
      assertThat(listening.drain(LONG)).isTrue();
      assertThat(heard).containsExactly("a0", "b1", "a2");
    }
  }

  @Test
  void aReaderOfOneNameCommitsAndSeeks() throws InterruptedException {
    declare();
    try (Consumer consumer = blip.subscribe(A, options(true))) {
      send("a0 b1 a2 b3 a4");
      List<Delivery> got = expect(consumer, "a0 a2 a4");
      consumer.commit(got.getFirst().offset() + 1).join();
      consumer.settle(new Settlement.Commit(A, 0, got.get(1).offset() + 1)).join();
      consumer.seek(new StartPosition.LastCommitted()).join();
      expect(consumer, "a4");
      consumer.seek(new StartPosition.Offset(1)).join();
      expect(consumer, "a2 a4");
    }
  }

  @Test
  void aReaderOfSeveralNamesCommitsToThePatternTopic() throws InterruptedException {
    declare();
    try (Consumer consumer = blip.subscribe(ALL, options(true))) {
      send("b0 a1 b2");
      Delivery last = expect(consumer, "b0 a1 b2").get(1);
      assertThat(cause(consumer.settle(new Settlement.Commit(last.topic(), 0, 2))))
          .isInstanceOf(BlipException.InvalidRequest.class)
          .hasMessageContaining(ALL);
      consumer.settle(new Settlement.Commit(last.storedIn(), 0, 2)).join();
      assertThat(lag(consumer)).isEqualTo(1);
    }
  }

  @Test
  void aDeclaredTopicInsideKeepsItsOffsetsAndItsCommits() throws InterruptedException {
    blip.topics().create(A, TopicOptions.defaults());
    declare();
    try (Consumer consumer = blip.subscribe(A, options(true))) {
      send("b0 a0 a1");
      assertThat(expect(consumer, "a0 a1")).extracting(Delivery::offset).containsExactly(0L, 1L);
      consumer.commit(1).join();
      assertThat(lag(consumer)).isEqualTo(1);
    }
  }

  @Test
  void eachNameHasItsRetainedValue() throws InterruptedException {
    declare();
    retain(A, "a0");
    retain(B, "b1");
    retain(A, "a2");
    try (Consumer consumer = blip.subscribe(ALL, SubscribeOptions.unnamed().withRetained())) {
      assertThat(expect(consumer, "a2 b1")).allMatch(Delivery::isRetained);
      retain(A, "a3");
      retain(B, "b4");
      retain(A, "a5");
      List<Delivery> changes = expect(consumer, "a3 b4 a5");
      // Only a newer change of the same name makes a retry pointless.
      consumer.settle(Settlement.Retry.now(changes.subList(0, 2))).join();
      expect(consumer, "b4");
    }
  }

  @Test
  void aRunningJobIsToldOfItsCancellation() throws InterruptedException {
    declare();
    try (Consumer worker = blip.subscribe(ALL, options(true))) {
      blip.enqueue(A, Message.of("a0"));
      Job job = blip.enqueue(B, Message.of("b1"));
      List<CancelSignal> signals =
          expect(worker, "a0 b1").stream().map(worker::cancelSignal).toList();
      assertThat(blip.job(ALL, job.id()).cancel()).isEqualTo(Cancellation.RUNNING);
      assertThat(signals.getLast().whenCanceled()).succeedsWithin(LONG);
      assertThat(signals.getFirst().isCanceled()).isFalse();
    }
  }

  @Test
  void requestsAndRepliesPassThroughAPatternOfAllNames() throws InterruptedException {
    blip.topics().create("#", TopicOptions.defaults());
    try (Consumer server = blip.subscribe(ALL, GROUP)) {
      Listening listening = server.listen(request -> blip.reply(request, request.topic()).join());
      assertThat(blip.request(A, "who", LONG).text()).isEqualTo(A);
      assertThat(blip.request(B, "who", LONG).text()).isEqualTo(B);
      listening.close();
    }
  }
}
