package io.blipmq.api;

import io.blipmq.api.internal.BrokerTables;
import io.blipmq.api.internal.GuardedBy;
import io.blipmq.api.internal.LibraryThreads;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.SequencedSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a listener's copy of retained values right when its handler fails. The broker retries a
 * change even after a newer one, so that retry is skipped. It never retries a current value, so
 * that is retried from here. Thread-safe.
 */
final class RetainedRetries {
  /** A change that has become a dead letter never comes again, so the oldest are forgotten. */
  private static final int MAX_SUPERSEDED = 65_536;

  private static final int DEFAULT_RETRIES = 3;
  private static final long DEFAULT_BACKOFF_NANOS = 100_000_000;
  private static final long MAX_BACKOFF_NANOS = 30_000_000_000L;

  private record Value(
      String topic, int partition, long offset, long createdMillis, boolean current) {
    Value(Delivery one) {
      this(
          one.topic(),
          one.partition(),
          one.offset(),
          one.message().createdMillis(),
          one.isRetained());
    }

    /** Returns whether this change is earlier than another, as after a seek. */
    boolean precedes(Value other) {
      return !current
          && partition == other.partition
          && offset < other.offset
          && createdMillis <= other.createdMillis;
    }
  }

  private record Attempts(Value value, int failed) {}

  private final SubscribeOptions options;
  private final Runnable wake;
  private final Queue<Delivery> due = new ConcurrentLinkedQueue<>();

  /** The newest value of each topic, until the handler has applied it. */
  @GuardedBy("this")
  private final Map<String, Attempts> unapplied = new HashMap<>();

  @GuardedBy("this")
  private final SequencedSet<Value> superseded = new LinkedHashSet<>();

  RetainedRetries(SubscribeOptions options, Runnable wake) {
    this.options = options;
    this.wake = wake;
  }

  /** Notes a delivery; returns false if it repeats a value after a newer one. */
  synchronized boolean admit(Delivery delivery) {
    boolean isValue =
        delivery.isRetained() || delivery.headers().getOrNull(BrokerTables.WAS_RETAINED) != null;
    if (!isValue || newest(delivery) != null) {
      return true;
    }
    if (superseded.remove(new Value(delivery))) {
      return false;
    }
    Attempts older = unapplied.put(delivery.topic(), new Attempts(new Value(delivery), 0));
    if (older != null
        && !older.value().current()
        && !new Value(delivery).precedes(older.value())
        && superseded.add(older.value())
        && superseded.size() > MAX_SUPERSEDED) {
      superseded.removeFirst();
    }
    return true;
  }

  synchronized void applied(Delivery delivery) {
    unapplied.remove(delivery.topic(), newest(delivery));
    superseded.remove(new Value(delivery));
  }

  synchronized void failed(Delivery delivery, Throwable thrown) {
    Attempts attempts = delivery.isRetained() ? newest(delivery) : null;
    if (attempts == null) {
      return;
    }
    if (thrown instanceof RetryLaterException later) {
      retryAfter(TimeUnit.NANOSECONDS.convert(later.delay()), delivery);
    } else if (attempts.failed()
        < (options.maxRetries() < 0 ? DEFAULT_RETRIES : options.maxRetries())) {
      unapplied.put(delivery.topic(), new Attempts(attempts.value(), attempts.failed() + 1));
      long set = TimeUnit.NANOSECONDS.convert(options.retryBackoff());
      long first = set == 0 ? DEFAULT_BACKOFF_NANOS : Math.min(set, MAX_BACKOFF_NANOS);
      retryAfter(Math.min(first << Math.min(attempts.failed(), 20), MAX_BACKOFF_NANOS), delivery);
    } else {
      unapplied.remove(delivery.topic());
    }
  }

  private void retryAfter(long nanos, Delivery delivery) {
    var ignored =
        LibraryThreads.after(
            nanos,
            () -> {
              due.add(delivery);
              wake.run();
            });
  }

  boolean hasDue() {
    return !due.isEmpty();
  }

  /** Takes the next value that is due for a retry and still the newest. */
  synchronized @Nullable Delivery takeDue() {
    Delivery next = due.poll();
    while (next != null && newest(next) == null) {
      next = due.poll();
    }
    return next;
  }

  @GuardedBy("this")
  private @Nullable Attempts newest(Delivery delivery) {
    Attempts found = unapplied.get(delivery.topic());
    return found != null && found.value().equals(new Value(delivery)) ? found : null;
  }
}
