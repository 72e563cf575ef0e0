package io.blipmq.api.internal.listener;

import static io.blipmq.api.OtherThreads.LONG;
import static io.blipmq.api.OtherThreads.eventually;
import static io.blipmq.api.OtherThreads.runOn;
import static io.blipmq.api.OtherThreads.uncaughtIn;
import static io.blipmq.api.internal.listener.RecordingConsumer.delivery;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.RetryLaterException;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What a listener tells the broker before and after each call, and how it ends. */
final class ListenerCallsTest {
  private static final SubscribeOptions GROUP = SubscribeOptions.group("g");

  private final RuntimeException broken = new IllegalStateException("broken");
  private final ManualPool pool = new ManualPool(99);
  private final List<Throwable> told = new CopyOnWriteArrayList<>();
  private final ListenOptions byKey =
      ListenOptions.concurrent(2).withFailures((_, thrown) -> told.add(thrown));
  private RecordingConsumer.Tracking consumer = new RecordingConsumer.Tracking(GROUP);

  enum Threads {
    OWN,
    PER_CALL,
    EXECUTOR;

    Listening listen(Consumer consumer, DeliveryListener listener) {
      return switch (this) {
        case OWN -> consumer.onMessage(listener);
        case PER_CALL -> consumer.listen(listener);
        case EXECUTOR -> consumer.listen(Thread.ofPlatform().daemon()::start, listener);
      };
    }
  }

  private static DeliveryListener firstThrows(Exception thrown) {
    return delivery -> {
      if (delivery.offset() == 0) {
        throw thrown;
      }
    };
  }

  @Test
  void holdsItsDeliveriesAndItsConcurrencyUntilTheLastCallHasReturned() {
    consumer.add(null, 0, 1, 2);
    Listening listening = consumer.listen(pool, byKey, _ -> {});
    assertThat(consumer.held).containsOnly(0L, 1L);
    assertThat(consumer.concurrency).hasValue(2);
    assertThat(consumer.limit).isEqualTo(GROUP.maxProcessingTime());

    consumer.close();
    pool.runNext();
    assertThat(consumer.held).containsOnly(1L);
    assertThat(listening.ended()).isNotDone();
    pool.runNext();

    assertThat(listening.ended()).isCompleted();
    assertThat(consumer.events).containsExactly("ack [0]", "ack [1]");
    assertThat(consumer.restarts).isEmpty();
    assertThat(consumer.concurrency).hasValue(0);
    assertThat(consumer.limit).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedKeyWaitsForTheBrokerAndSkipsWhatThatTookBack(boolean postponed) {
    consumer.answer = new CompletableFuture<>();
    consumer.add("k", 0, 1, 2);
    consumer.listen(pool, byKey, firstThrows(postponed ? new RetryLaterException(LONG) : broken));
    pool.runAll();
    assertThat(consumer.events.remove()).isEqualTo(postponed ? "return [0]" : "retry [0]");
    assertThat(consumer.held).containsOnly(1L, 2L);
    assertThat(told).isEqualTo(postponed ? List.of() : List.of(broken));

    consumer.takenBack.add(1L);
    consumer.answer.complete(null);
    assertThat(consumer.restarts).containsExactly(List.of(1L, 2L));
    pool.runAll();

    assertThat(consumer.events).containsExactly("ack [2]");
  }

  @Test
  void theBrokersAnswerFreesTheLaneOfAFailedKey() {
    consumer.answer = new CompletableFuture<>();
    consumer.add("k", 0, 1);
    Listening listening = consumer.listen(pool, byKey.withConcurrency(1), firstThrows(broken));
    pool.runAll();
    consumer.answer.complete(null);
    pool.runAll();
    consumer.close();

    assertThat(consumer.events).containsExactly("retry [0]", "ack [1]");
    assertThat(listening.ended()).isCompleted();
  }

  @ParameterizedTest
  @CsvSource({
    "true, KEY, '[retry [0]]'",
    "true, PARTITION, '[retry [0], ack [1]]'",
    "false, KEY, '[Reject, ack [1]]'"
  })
  void withoutTrackingAFailureDropsOnlyWhatAGroupRedelivers(
      boolean grouped, ListenOptions.Order order, String events) {
    var own = new RecordingConsumer(grouped ? GROUP : SubscribeOptions.unnamed().withMaxRetries(0));
    own.add("k", 0, 1);
    own.listen(pool, byKey.withOrder(order), firstThrows(broken));
    pool.runAll();

    assertThat(own.events).hasToString(events);
  }

  @Test
  void aCanceledJobReturnsWithoutACall() {
    consumer.cancelSignals().cancel(new CancelSignals.Attempt("t", 0, 0, 1));
    consumer.add(null, 0, 1);
    consumer.listen(pool, byKey, firstThrows(broken));
    pool.runAll();

    assertThat(consumer.events).containsExactly("return [0]", "ack [1]");
  }

  @Test
  void aFailureHandlerThatThrowsIsReportedAndTheListenerContinues() {
    consumer.add(null, 0, 1);
    consumer.listen(
        pool,
        byKey.withFailures((_, _) -> {
          throw broken;
        }),
        firstThrows(new TimeoutException()));

    assertThat(uncaughtIn(pool::runAll)).containsExactly(broken);
    assertThat(consumer.events).containsExactly("retry [0]", "ack [1]");
  }

  @Test
  void anInterruptEndsTheTaskAndTheLaneContinuesInAnother() {
    consumer.add("k", 0, 1);
    consumer.listen(pool, byKey, firstThrows(new InterruptedException()));
    pool.runNext();
    assertThat(Thread.interrupted()).isTrue();
    assertThat(consumer.events).containsExactly("retry [0]");

    eventually(() -> !pool.getQueue().isEmpty());
    pool.runAll();

    assertThat(consumer.events).containsExactly("retry [0]", "ack [1]");
  }

  @Test
  void aWaitingRedeliveryIsExtendedUntilItStarts() {
    consumer.queue.add(delivery("k", 0, 2), delivery("k", 1, 2), delivery("k", 2, 2));
    consumer.listen(pool, byKey, _ -> {});
    assertThat(consumer.extensions)
        .containsOnlyKeys(1L, 2L)
        .containsValue(WorkTracker.UNTIL_STARTED);

    pool.runNext();

    assertThat(consumer.restarts.peek()).containsExactly(1L, 2L);
    assertThat(consumer.events).containsExactly("ack [0]", "ack [1]", "ack [2]");
  }

  @Test
  void aQuickLaneNeedsNoFurtherRestartsOrConfirmations() {
    consumer = new RecordingConsumer.Tracking(GROUP.forJobs());
    consumer.queue.add(delivery("k", 0, 1), delivery("k", 1, 2));
    consumer.add("k", LongStream.range(2, 60).toArray());
    consumer.listen(pool, byKey, _ -> {});
    consumer.extensions.clear();
    long beganNanos = System.nanoTime();

    pool.runAll();

    Duration took = Duration.ofNanos(System.nanoTime() - beganNanos);
    assertThat((long) consumer.restarts.size()).isBetween(1L, 1 + took.toMillis() / 10);
    assertThat((long) consumer.extensions.size()).isLessThanOrEqualTo(took.toSeconds());
  }

  @Test
  void aJobBehindASlowCallStartsOnlyAfterAnAnswerFromTheBroker() {
    consumer = new RecordingConsumer.Tracking(GROUP.forJobs());
    consumer.answer = new CompletableFuture<>();
    consumer.add("k", 0, 1);
    consumer.listen(
        pool,
        byKey,
        delivery -> {
          if (delivery.offset() == 1) {
            eventually(() -> {
              consumer.add("k", 2);
              return consumer.extensions.containsKey(2L);
            });
          }
        });
    pool.runAll();
    assertThat(consumer.events).doesNotContain("ack [2]");

    consumer.answer.complete(null);
    pool.runAll();

    assertThat(consumer.events).containsExactly("ack [0]", "ack [1]", "ack [2]");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailedRestartReturnsTheLaneAndEndsTheListener(boolean answerIsLate) {
    consumer =
        new RecordingConsumer.Tracking(GROUP) {
          @Override
          public void restart(List<Delivery> deliveries) {
            throw broken;
          }
        };
    if (answerIsLate) {
      consumer.answer = new CompletableFuture<>();
    }
    consumer.queue.add(delivery("k", 0, 1), delivery("k", 1, 2), delivery("k", 2, 1));
    Listening listening = consumer.listen(pool, byKey, firstThrows(new TimeoutException()));
    pool.runAll();
    consumer.answer.complete(null);

    assertThat(consumer.events).containsExactly("retry [0]", "return [1, 2]");
    assertThat(consumer.held).isEmpty();
    assertThat(listening.ended().exceptionNow()).isSameAs(broken);
  }

  @ParameterizedTest
  @EnumSource
  void aFailedSettlementReturnsTheDeliveryAndEndsTheListener(Threads threads) {
    consumer =
        new RecordingConsumer.Tracking(GROUP) {
          @Override
          public CompletableFuture<Void> settle(Settlement settlement, String reason) {
            throw broken;
          }
        };
    var ended = threads.listen(consumer, firstThrows(new TimeoutException())).ended();
    consumer.add("k", 0, 1);

    assertThat(ended).failsWithin(LONG).withThrowableThat().withCause(broken);
    assertThat(consumer.events).containsExactly("return [0]");
  }

  @Test
  void aDroppedCallReturnsItsLaneAndEndsTheListener() {
    consumer.add("k", 0, 1);
    Listening listening = consumer.listen(pool, byKey, _ -> {});
    pool.shutdownNow();

    assertThat(listening.ended())
        .failsWithin(LONG)
        .withThrowableThat()
        .withCauseInstanceOf(RejectedExecutionException.class);
    assertThat(consumer.events).containsExactly("return [0, 1]");
  }

  @Test
  void theReportOfAFailureMayWaitForAThreadThatClosesTheListener() {
    Listening listening = consumer.listen(pool, _ -> {});
    runOn(
        "program",
        () -> {
          Thread.currentThread()
              .setUncaughtExceptionHandler((_, thrown) -> {
                runOn("shutdown hook", listening::close);
                told.add(thrown);
              });
          consumer.queue.end(new BlipException.Disconnected("gone"));
        });

    assertThat(told).singleElement().isInstanceOf(BlipException.Disconnected.class);
  }

  @ParameterizedTest
  @EnumSource
  void aCallMayCloseItsOwnListener(Threads threads) throws Exception {
    var self = new CompletableFuture<Listening>();
    self.complete(
        threads.listen(
            consumer,
            delivery -> {
              if (delivery.offset() == 1) {
                self.join().close();
              }
            }));
    consumer.add("k", 0, 1, 2);

    assertThat(self.join().ended()).succeedsWithin(LONG);
    assertThat(consumer.events).containsExactly("ack [0]", "ack [1]");
    assertThat(consumer.tryReceive()).isPresent();
  }

  @ParameterizedTest
  @EnumSource
  void closingWaitsForTheRunningCallUnlessInterrupted(Threads threads) {
    var began = new CompletableFuture<Void>();
    var release = new CompletableFuture<Void>();
    consumer.add("k", 0, 1);
    Listening listening =
        threads.listen(
            consumer,
            _ -> {
              began.complete(null);
              release.join();
            });
    assertThat(began).succeedsWithin(LONG);
    Thread.currentThread().interrupt();
    listening.close();
    assertThat(Thread.interrupted()).isTrue();

    Thread closer =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              listening.close();
              consumer.events.add("closed");
            });
    eventually(() -> !closer.isAlive() || closer.getState() == Thread.State.TIMED_WAITING);
    release.complete(null);

    eventually(() -> !closer.isAlive());
    assertThat(consumer.events).containsExactly("ack [0]", "closed");
  }

  @Test
  void aListenerWithItsOwnThreadTakesDeliveriesWithoutAFuture() {
    consumer.soon.add(delivery("k", 0, 1));
    consumer.close();

    assertThat(consumer.onMessage(_ -> {}).ended()).succeedsWithin(LONG);
    assertThat(consumer.events).containsExactly("ack [0]");
  }

  @ParameterizedTest
  @EnumSource
  void theRetainedValuesAreCompleteOnceAFailedOneHasBeenRetried(Threads threads) throws Exception {
    consumer = new RecordingConsumer.Tracking(SubscribeOptions.unnamed().withRetained());
    var calls = new AtomicInteger();
    Listening listening =
        threads.listen(
            consumer,
            _ -> {
              if (calls.incrementAndGet() == 1) {
                throw new RetryLaterException(Duration.ofMillis(5));
              }
            });
    assertThatThrownBy(() -> listening.awaitRetained(Duration.ZERO))
        .isInstanceOf(BlipException.TimedOut.class);

    consumer.queue.add(delivery(null, 0, 0));
    consumer.queue.bufferSynced();
    consumer.queue.signal();
    listening.awaitRetained(LONG);

    assertThat(calls).hasValue(2);
    consumer.close();
  }
}
