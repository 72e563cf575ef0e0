package io.blipmq.api.internal.listener;

import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.Settlement;
import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.Puller;
import io.blipmq.api.internal.UncaughtExceptions;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a consumer to a {@link Flow.Publisher}. Each delivery goes to one of its subscribers. The
 * § numbers refer to the Reactive Streams specification.
 */
final class DeliveryPublisher implements Flow.Publisher<Delivery> {
  private final Consumer consumer;
  private final Executor executor;

  DeliveryPublisher(Consumer consumer, Executor executor) {
    this.consumer = consumer;
    this.executor = executor;
  }

  @Override
  public void subscribe(Flow.Subscriber<? super Delivery> subscriber) {
    new Flowing(consumer, executor, Objects.requireNonNull(subscriber, "subscriber")).pull();
  }

  /** Serves one subscriber. The puller's loop sends its signals, one at a time [§1.3]. */
  private static final class Flowing extends Puller<Delivery> implements Flow.Subscription {
    private final Consumer consumer;
    private final ExecutorTasks tasks;
    private final AtomicLong demand = new AtomicLong();
    private volatile @Nullable IllegalArgumentException illegal;

    /** Cleared at the end, so that it can be garbage collected [§3.13]. */
    private Flow.@Nullable Subscriber<? super Delivery> subscriber;

    private boolean greeted;

    Flowing(Consumer consumer, Executor executor, Flow.Subscriber<? super Delivery> subscriber) {
      super(consumer::receiveAsync);
      this.consumer = consumer;
      this.tasks = new ExecutorTasks(executor);
      this.subscriber = subscriber;
    }

    @Override
    public void request(long count) {
      if (isStopped()) {
        return; // a request after cancellation does nothing [§3.6]
      }
      if (count <= 0) {
        illegal =
            new IllegalArgumentException(
                "requested " + count + " deliveries; request 1 or more [Reactive Streams 3.9]");
        stop();
        return;
      }
      demand.accumulateAndGet(count, (a, b) -> a + b < 0 ? Long.MAX_VALUE : a + b);
      pull();
    }

    @Override
    public void cancel() {
      stop();
    }

    @Override
    protected void schedule() {
      tasks.submit(this::resume, this::refused);
    }

    /** Unsettled deliveries return when the consumer closes. */
    private void refused(Throwable reason) {
      if (!(reason instanceof RejectedExecutionException)) {
        greet();
        signal(to -> to.onError(reason));
        subscriber = null;
      }
      stop();
      if (LibraryThreads.isBrokerThread()) {
        LibraryThreads.dispatch(this::loop);
      } else {
        loop();
      }
    }

    @Override
    protected boolean yieldThread() {

      if (Thread.currentThread().isVirtual() || !tasks.isOnExecutor()) {
        LibraryThreads.yieldCarrier();
        return false;
      }
      if (tasks.yieldWithNextTask()) {
        schedule();
        return true;
      }
      return tasks.requeue(this::resume);
    }

    @Override
    protected boolean wants() {
      tasks.finishing();
      greet();
      return demand.get() > 0;
    }

    private void greet() {
      if (!greeted) {
        greeted = true;
        signal(to -> to.onSubscribe(this));
      }
    }

    @Override
    protected void got(Delivery delivery) {
      if (demand.get() != Long.MAX_VALUE) {
        demand.decrementAndGet();
      }
      if (subscriber == null) {
        var ignored = consumer.settle(Settlement.Retry.now(List.of(delivery)));
      }
      signal(to -> to.onNext(delivery));
    }

    @Override
    protected void ended(@Nullable Throwable reason) {
      Throwable failure = reason == null ? illegal : reason;
      if (failure != null) {
        signal(
            DeliveryIterator.isOrderly(failure)
                ? Flow.Subscriber::onComplete
                : to -> to.onError(failure));
      }
      subscriber = null;
    }

    private interface Signal {
      void send(Flow.Subscriber<? super Delivery> to);
    }

    /** A subscriber that throws has cancelled its subscription [§2.13]. */
    private void signal(Signal signal) {
      Flow.Subscriber<? super Delivery> to = subscriber;
      if (to == null) {
        return;
      }
      try {
        signal.send(to);
      } catch (RuntimeException | Error e) {
        subscriber = null;
        stop();
        UncaughtExceptions.report(e);
      }
    }
  }
}
