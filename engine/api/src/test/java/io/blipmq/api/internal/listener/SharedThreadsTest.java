package io.blipmq.api.internal.listener;

import static io.blipmq.api.OtherThreads.BROKER;
import static io.blipmq.api.OtherThreads.LONG;
import static io.blipmq.api.OtherThreads.eventually;
import static io.blipmq.api.OtherThreads.runOn;
import static io.blipmq.api.internal.listener.RecordingConsumer.delivery;
import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.BrokerThread;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How listeners and Flow subscribers share threads with other work. */
final class SharedThreadsTest {
  private static final Delivery ONE = delivery("k", 0, 1);

  private final AtomicLong calls = new AtomicLong();
  private volatile boolean finished;
  private final Consumer endless =
      new RecordingConsumer(SubscribeOptions.unnamed()) {
        @Override
        public CompletableFuture<Delivery> receiveAsync() {
          return finished
              ? CompletableFuture.failedFuture(new BlipException.Closed("closed"))
              : CompletableFuture.completedFuture(ONE);
        }

        @Override
        public void ack(Delivery delivery) {}
      };

  @AfterEach
  void finish() {
    finished = true;
  }

  private static void consume(Consumer consumer, Executor executor, boolean flow, Runnable call) {
    if (flow) {
      consumer
          .publisher(executor)
          .subscribe(
              new RecordingSubscriber(Long.MAX_VALUE) {
                @Override
                public void onNext(Delivery delivery) {
                  call.run();
                }
              });
    } else {
      consumer.listen(executor, _ -> call.run());
    }
  }

  private void awaitMoreCalls() {
    long before = calls.get();
    eventually(() -> calls.get() > before + 1);
  }

  @Test
  void aSubscriberUsesAPoolForAtLeastTenMillisecondsAndThenQueuesAgain() {
    var pool = new ManualPool(9);
    consume(endless, pool, true, calls::incrementAndGet);
    for (int turn = 0; turn < 8; turn++) {
      long beganNanos = System.nanoTime();
      runOn("worker", pool::runNext);

      assertThat(System.nanoTime() - beganNanos).isGreaterThanOrEqualTo(10_000_000);
      assertThat(pool.getQueue()).hasSize(1);
    }
  }

  @Test
  void aSubscriberKeepsTheThreadOfAFullPoolAndAsksAgainAfterAnotherTurn() {
    var offers = new AtomicInteger();
    var queued = new CompletableFuture<Runnable>();
    var pool =
        new ScheduledThreadPoolExecutor(0) {
          @Override
          public void execute(Runnable task) {
            if (!queued.complete(task)) {
              finished = offers.incrementAndGet() >= 5;
              throw new RejectedExecutionException("full");
            }
          }
        };
    consume(endless, pool, true, () -> {});
    long beganNanos = System.nanoTime();

    runOn("worker", queued.resultNow());

    assertThat(System.nanoTime() - beganNanos).isGreaterThanOrEqualTo(50_000_000);
    assertThat(offers).hasValue(5);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void endlessWorkOnEveryCarrierLeavesRoomForMore(boolean flow) {
    for (int i = 0; i <= Runtime.getRuntime().availableProcessors(); i++) {
      var began = new CompletableFuture<Void>();
      consume(endless, RunningListener.OWN_THREAD, flow, () -> began.complete(null));
      assertThat(began).succeedsWithin(LONG);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aVirtualThreadContinuesAfterItHasYielded(boolean flow) {
    var first = new CompletableFuture<Long>();
    var muchLater = new CompletableFuture<Void>();
    consume(
        endless,
        RunningListener.OWN_THREAD,
        flow,
        () -> {
          if (muchLater.isDone()) {
            calls.incrementAndGet();
          } else if (!first.complete(System.nanoTime())
              && System.nanoTime() - first.join() > 20_000_000) {
            muchLater.complete(null);
          }
        });

    eventually(() -> calls.get() > 16);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void endlessWorkLeavesRoomInAForkJoinPool(boolean flow) {
    var pool = new ForkJoinPool(1);
    consume(endless, pool, flow, calls::incrementAndGet);
    awaitMoreCalls();

    assertThat(CompletableFuture.runAsync(() -> {}, pool)).succeedsWithin(LONG);
    awaitMoreCalls();
    pool.shutdown();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aBrokerThreadHandsACallOverAndDoesNotWaitForIt(boolean flow) {
    var consumer = new RecordingConsumer(SubscribeOptions.unnamed());
    var brokerWentOn = new CompletableFuture<Void>();
    var caller = new CompletableFuture<Thread>();
    consume(
        consumer,
        Runnable::run,
        flow,
        () -> {
          brokerWentOn.join();
          caller.complete(Thread.currentThread());
        });

    runOn(BROKER, () -> consumer.add("k", 0));
    brokerWentOn.complete(null);

    assertThat(caller).succeedsWithin(LONG).isNotInstanceOf(BrokerThread.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRejectionRightAfterACallIsRetried(boolean flow) {
    var consumer = new RecordingConsumer(SubscribeOptions.unnamed());
    var offers = new AtomicInteger();
    Executor rejectsOnce =
        task -> {
          if (offers.incrementAndGet() == 2) {
            throw new RejectedExecutionException("still busy");
          }
          task.run();
        };
    consumer.add("k", 0);
    consume(consumer, rejectsOnce, flow, calls::incrementAndGet);

    consumer.add("k", 1, 2);

    eventually(() -> calls.get() == 3);
  }
}
