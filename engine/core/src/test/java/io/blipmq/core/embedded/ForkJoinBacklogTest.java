package io.blipmq.core.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.blipmq.api.BlipMQ;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Message;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A listener or Flow subscriber that yields its thread still keeps a fork-join pool busy. */
final class ForkJoinBacklogTest {
  private static final int BACKLOG = 20;

  private final BlipMQ bus = BlipMQ.open();
  private final ForkJoinPool pool = new ForkJoinPool(2);
  private final AtomicInteger handled = new AtomicInteger();

  @AfterEach
  void close() {
    pool.close();
    bus.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void closingThePoolWaitsForTheBacklog(boolean flow) {
    consume(pool, flow);
    pool.close();
    assertThat(handled).hasValue(BACKLOG);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void thePoolIsNotQuiescentDuringTheBacklog(boolean flow) {
    consume(pool, flow);
    assertThat(pool.awaitQuiescence(30, TimeUnit.SECONDS)).isTrue();
    assertThat(handled).hasValue(BACKLOG);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aWrapperIsCalledOnlyByTheProgramsThreads(boolean flow) {
    List<String> callers = new CopyOnWriteArrayList<>();
    consume(
        task -> {
          callers.add(Thread.currentThread().getName());
          pool.execute(task);
        },
        flow);
    pool.close();
    assertThat(handled).hasValue(BACKLOG);
    assertThat(callers).noneMatch(name -> name.startsWith("blipmq"));
  }

  private void consume(Executor executor, boolean flow) {
    Consumer consumer = bus.subscribe("t");
    bus.topic("t").publishBatch(Collections.nCopies(BACKLOG, Message.of("x"))).join();
    var slow = new Slow();
    if (flow) {
      consumer.publisher(executor).subscribe(slow);
    } else {
      consumer.listen(executor, slow::onNext);
    }
  }

  private final class Slow implements Flow.Subscriber<Delivery> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(BACKLOG);
    }

    @Override
    public void onNext(Delivery delivery) {
      LockSupport.parkNanos(5_000_000);
      handled.incrementAndGet();
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onComplete() {}
  }
}
