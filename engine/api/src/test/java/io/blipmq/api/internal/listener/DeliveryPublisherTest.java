package io.blipmq.api.internal.listener;

import static io.blipmq.api.OtherThreads.BROKER;
import static io.blipmq.api.OtherThreads.LONG;
import static io.blipmq.api.OtherThreads.runOn;
import static io.blipmq.api.OtherThreads.uncaughtIn;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import java.time.Duration;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The demand and the last signal of a Flow subscriber. */
final class DeliveryPublisherTest {
  private final RecordingConsumer consumer = new RecordingConsumer(SubscribeOptions.group("g"));
  private final RecordingSubscriber subscriber = new RecordingSubscriber(1);
  private final ManualPool pool = new ManualPool(9);

  private void subscribe() {
    consumer.publisher(pool).subscribe(subscriber);
    pool.runAll();
  }

  @ParameterizedTest
  @CsvSource({"1, 2, 4", "2, 1, 4", Long.MAX_VALUE + ", 1, 6", "2, " + Long.MAX_VALUE + ", 6"})
  void requestsAddUpWithoutOverflow(long one, long another, int delivered) throws Exception {
    consumer.add("k", 0, 1, 2, 3, 4, 5);
    subscribe();
    assertThat(subscriber.signals).containsExactly("subscribed", "next 0");

    subscriber.subscription.request(one);
    subscriber.subscription.request(another);
    assertThat(pool.getQueue()).hasSize(1);
    pool.runAll();

    assertThat(subscriber.signals).hasSize(1 + delivered);
    assertThat(consumer.receiveBatch(9, Duration.ZERO)).hasSize(6 - delivered);
  }

  @ParameterizedTest
  @ValueSource(longs = {0, -1})
  void aRequestForNothingIsAnError(long count) {
    subscribe();
    subscriber.subscription.request(count);
    pool.runAll();

    assertThat(subscriber.signals).containsExactly("subscribed", "IllegalArgumentException");
  }

  @Test
  void aCanceledSubscriberHearsAndTakesNothingMore() throws Exception {
    subscribe();
    subscriber.subscription.cancel();
    subscriber.subscription.request(0);
    pool.runAll();
    consumer.add("k", 0);

    assertThat(subscriber.signals).containsExactly("subscribed");
    assertThat(consumer.tryReceive()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyAnOrderlyEndCompletesTheSubscriber(boolean orderly) {
    subscribe();
    consumer.queue.end(
        orderly ? new BlipException.Closed("closed") : new BlipException.Disconnected("gone"));
    pool.runAll();

    assertThat(subscriber.signals)
        .containsExactly("subscribed", orderly ? "complete" : "Disconnected");
  }

  @Test
  void aSubscriberThatThrowsIsReportedAndTakesNoMore() throws Exception {
    var thrown = new IllegalStateException("broken");
    consumer.add("k", 0, 1);
    consumer
        .publisher(pool)
        .subscribe(
            new RecordingSubscriber(9) {
              @Override
              public void onNext(Delivery delivery) {
                throw thrown;
              }
            });

    assertThat(uncaughtIn(pool::runAll)).containsExactly(thrown);
    assertThat(consumer.tryReceive()).map(Delivery::offset).contains(1L);
  }

  @Test
  void aBrokenExecutorIsAnErrorAfterOnSubscribe() {
    consumer
        .publisher(_ -> {
          throw new IllegalStateException("broken");
        })
        .subscribe(subscriber);

    assertThat(subscriber.signals).containsExactly("subscribed", "IllegalStateException");
  }

  @Test
  void anExecutorThatBreaksLaterReturnsTheDelivery() {
    var oneTask = new ArrayBlockingQueue<Runnable>(1);
    consumer.publisher(oneTask::add).subscribe(subscriber);
    oneTask.element().run();

    consumer.add("k", 0);

    assertThat(subscriber.signals).containsExactly("subscribed", "IllegalStateException");
    assertThat(consumer.events).containsExactly("return [0]");
  }

  @ParameterizedTest
  @CsvSource({"program, program", BROKER + ", blipmq-callback"})
  void afterAShutdownOnlyTheTakenDeliveryArrives(String caller, String expected) throws Exception {
    var thread = new CompletableFuture<String>();
    consumer
        .publisher(pool)
        .subscribe(
            new RecordingSubscriber(9) {
              @Override
              public void onNext(Delivery delivery) {
                thread.complete(Thread.currentThread().getName());
              }
            });
    pool.runAll();
    pool.shutdown();

    runOn(caller, () -> consumer.add("k", 0, 1));

    assertThat(thread).succeedsWithin(LONG).isEqualTo(expected);
    assertThat(consumer.tryReceive()).map(Delivery::offset).contains(1L);
  }
}
