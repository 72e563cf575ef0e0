package io.blipmq.api.internal.listener;

import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.QoS;
import io.blipmq.api.RetryLaterException;
import io.blipmq.api.Settlement;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.internal.LeftUnsettledException;
import io.blipmq.api.internal.UncaughtExceptions;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Retries a failed call in place, for a listener without a group. The retries are a part of one
 * call, so the broker sees only a slow handler, and later messages cannot overtake. Thread-safe.
 */
final class OrderedRetries {
  private static final int DEFAULT_RETRIES = 3;
  private static final long DEFAULT_BACKOFF_NANOS = 100_000_000;
  private static final long MAX_BACKOFF_NANOS = 30_000_000_000L;

  /** How often a backoff checks whether the consumer has ended. */
  private static final long CHECK_NANOS = 100_000_000;

  private final Consumer consumer;
  private final SubscribeOptions options;
  private final @Nullable WorkTracker<Delivery> tracker;
  private final BiConsumer<Delivery, Throwable> failures;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The last failure of a call is thrown, and the earlier ones go to {@code failures}. */
  OrderedRetries(
      Consumer consumer,
      @Nullable WorkTracker<Delivery> tracker,
      BiConsumer<Delivery, Throwable> failures,
      CompletableFuture<Void> closing) {
    this.consumer = consumer;
    this.options = consumer.options();
    this.tracker = tracker;
    this.failures = failures;
    var ignored = closing.thenRun(closed::countDown);
  }

  void handle(DeliveryListener listener, RunningCalls.Call call) throws Exception {
    Delivery delivery = call.delivery;
    int retries = 0;
    long delayNanos;
    do {
      Delivery attempt = retries == 0 ? delivery : retried(delivery, retries);
      try {
        listener.handle(attempt);
        return;
      } catch (LeftUnsettledException | InterruptedException stopped) {
        throw stopped;
      } catch (RetryLaterException later) {
        // As in a group, only a key or a value makes later messages wait for a postponed one.
        if (!mayRetry(call) || (delivery.key().isEmpty() && !options.hasRetained())) {
          throw later;
        }
        delayNanos = TimeUnit.NANOSECONDS.convert(later.delay());
      } catch (Exception | Error e) {
        if (!mayRetry(call)) {
          throw e;
        }
        if (retries >= (options.maxRetries() < 0 ? DEFAULT_RETRIES : options.maxRetries())) {
          call.returned =
              consumer.settle(
                  new Settlement.Reject(List.of(delivery)), UncaughtExceptions.describe(e));
          throw e;
        }
        failures.accept(attempt, e);
        delayNanos = backoffNanos(retries++);
      }
    } while (awaitRetry(delivery, delayNanos));
    throw new RetryLaterException(Duration.ZERO);
  }

  /** QoS 0 means one attempt, but a copy of the retained values must not miss a change. */
  private boolean mayRetry(RunningCalls.Call call) {
    return !call.isReturned()
        && (options.hasRetained()
            || call.delivery.message().qos().min(options.qos()) == QoS.AT_LEAST_ONCE);
  }

  /** Returns the delay before the next retry, after this many earlier ones. */
  private long backoffNanos(int retries) {
    long set = TimeUnit.NANOSECONDS.convert(options.retryBackoff());
    long first = set == 0 ? DEFAULT_BACKOFF_NANOS : Math.min(set, MAX_BACKOFF_NANOS);
    return Math.min(first << Math.min(retries, 20), MAX_BACKOFF_NANOS);
  }

  /** A current value keeps its attempt of 0, which marks it as retained. */
  private static Delivery retried(Delivery first, int retries) {
    int attempt = first.isRetained() ? 0 : first.attempt() + retries;
    return new Delivery(first.topic(), first.partition(), first.offset(), attempt, first.message());
  }

  /** Waits, and gives the retry a new ack deadline; false if the listener ends first. */
  private boolean awaitRetry(Delivery delivery, long delayNanos) throws InterruptedException {
    if (tracker != null) {
      var ignored = consumer.extend(delivery, WorkTracker.UNTIL_STARTED);
    }
    for (long leftNanos = delayNanos; ; leftNanos -= CHECK_NANOS) {
      if (closed.await(Math.min(leftNanos, CHECK_NANOS), TimeUnit.NANOSECONDS)
          || (tracker != null && tracker.hasEnded())) {
        return false;
      }
      if (leftNanos <= CHECK_NANOS) {
        break;
      }
    }
    if (tracker != null) {
      tracker.restart(List.of(delivery));
    }
    return true;
  }
}
