package io.blipmq.api;

import io.blipmq.api.internal.LeftUnsettledException;
import io.blipmq.api.internal.UncaughtExceptions;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/**
 * Implements {@link SubscribeOptions#withOrderedRetries}. The retries are a part of one call, so
 * the broker sees only a slow handler, and the topic's lane holds the later changes back.
 * Thread-safe.
 */
final class OrderedRetries implements DeliveryListener {
  /** How often a backoff checks whether the consumer has ended. */
  private static final long CHECK_NANOS = 100_000_000;

  private final Consumer consumer;
  private final DeliveryListener listener;
  private final BiConsumer<Delivery, Throwable> failures;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** Wraps a listener. Its last failure is thrown, and the earlier ones go to {@code failures}. */
  OrderedRetries(
      Consumer consumer,
      DeliveryListener listener,
      BiConsumer<Delivery, Throwable> failures,
      CompletableFuture<Void> closing) {
    this.consumer = consumer;
    this.listener = listener;
    this.failures = failures;
    var ignored = closing.thenRun(closed::countDown);
  }

  @Override
  public void handle(Delivery delivery) throws Exception {
    int retries = 0;
    long delayNanos;
    do {
      Delivery attempt = retried(delivery, retries);
      try {
        listener.handle(attempt);
        return;
      } catch (LeftUnsettledException | InterruptedException stopped) {
        throw stopped;
      } catch (RetryLaterException later) {
        delayNanos = TimeUnit.NANOSECONDS.convert(later.delay());
      } catch (Exception | Error e) {
        if (retries >= RetainedRetries.maxRetries(consumer.options())) {
          var ignored =
              consumer.settle(
                  new Settlement.Reject(List.of(delivery)), UncaughtExceptions.describe(e));
          throw e;
        }
        failures.accept(attempt, e);
        delayNanos = RetainedRetries.backoffNanos(consumer.options(), retries++);
      }
    } while (awaitRetry(delayNanos));
    throw new RetryLaterException(Duration.ZERO);
  }

  /** A current value keeps its attempt of 0, which marks it as retained. */
  private static Delivery retried(Delivery first, int retries) {
    int attempt = first.isRetained() ? 0 : first.attempt() + retries;
    return new Delivery(first.topic(), first.partition(), first.offset(), attempt, first.message());
  }

  /** Waits; returns false if the listener or its consumer ends first. */
  private boolean awaitRetry(long delayNanos) throws InterruptedException {
    for (long leftNanos = delayNanos; ; leftNanos -= CHECK_NANOS) {
      if (closed.await(Math.min(leftNanos, CHECK_NANOS), TimeUnit.NANOSECONDS)
          || (consumer instanceof WorkTracker<?> tracker && tracker.hasEnded())) {
        return false;
      }
      if (leftNanos <= CHECK_NANOS) {
        return true;
      }
    }
  }
}
