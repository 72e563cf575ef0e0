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
  /** How often a backoff checks whether the consumer has ended. */
  private static final long CHECK_NANOS = 100_000_000;

  private final Consumer consumer;
  private final SubscribeOptions options;
  private final @Nullable WorkTracker<Delivery> tracker;
  private final @Nullable PostponedKeys postponed;
  private final BiConsumer<Delivery, Throwable> failures;
  private final CountDownLatch closed = new CountDownLatch(1);

  /** The last failure of a call is thrown, and the earlier ones go to {@code failures}. */
  OrderedRetries(
      Consumer consumer,
      @Nullable WorkTracker<Delivery> tracker,
      @Nullable PostponedKeys postponed,
      BiConsumer<Delivery, Throwable> failures,
      CompletableFuture<Void> closing) {
    this.consumer = consumer;
    this.options = consumer.options();
    this.tracker = tracker;
    this.postponed = postponed;
    this.failures = failures;
    var ignored = closing.thenRun(closed::countDown);
  }

  void handle(DeliveryListener listener, RunningCalls.Call call) throws Exception {
    Delivery delivery = call.delivery;
    if (postponed != null && postponed.hasExpired(delivery)) {
      return;
    }
    int retries = postponed == null ? 0 : postponed.retries(delivery);
    long delayNanos;
    do {
      Delivery attempt = retries == 0 ? delivery : retried(delivery, retries);
      try {
        listener.handle(attempt);
        return;
      } catch (LeftUnsettledException | InterruptedException stopped) {
        throw stopped;
      } catch (RetryLaterException later) {
        delayNanos = TimeUnit.NANOSECONDS.convert(later.delay());
        if (mayRetry(call) && postponed != null && delivery.key().isPresent()) {
          postponed.postpone(delivery, retries, delayNanos);
          call.postponed = true;
          return;
        }
        // Only a retained value waits in place. The broker keeps any other message meanwhile.
        if (!mayRetry(call) || !options.hasRetained()) {
          throw later;
        }
      } catch (Exception | Error e) {
        if (!mayRetry(call)) {
          throw e;
        }
        if (retries >= (options.maxRetries() < 0 ? ofBroker().max() : options.maxRetries())) {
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
        && !call.accepted
        && (options.hasRetained()
            || call.delivery.message().qos().min(options.qos()) == QoS.AT_LEAST_ONCE);
  }

  private WorkTracker.Retries ofBroker() {
    return tracker == null ? WorkTracker.Retries.DEFAULT : tracker.retries();
  }

  /** Returns the delay before the next retry, after this many earlier ones. */
  private long backoffNanos(int retries) {
    WorkTracker.Retries settings = ofBroker();
    Duration own = options.retryBackoff();
    long first = TimeUnit.NANOSECONDS.convert(own.isZero() ? settings.backoff() : own);
    long max = Math.max(first, TimeUnit.NANOSECONDS.convert(settings.maxBackoff()));
    return (long) Math.min(Math.scalb((double) first, retries), (double) max);
  }

  /** A current value keeps its attempt of 0, which marks it as retained. */
  private Delivery retried(Delivery first, int retries) {
    int attempt = first.isRetained() ? 0 : first.attempt() + retries;
    return new Delivery(
        first.storedIn(), first.partition(), first.offset(), attempt, first.message(), consumer);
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
