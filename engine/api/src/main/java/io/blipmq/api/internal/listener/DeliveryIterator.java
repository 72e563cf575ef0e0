package io.blipmq.api.internal.listener;

import io.blipmq.api.BlipException;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import java.time.Duration;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Iterates over a consumer until it is closed or the thread is interrupted. Not thread-safe. */
final class DeliveryIterator implements Iterator<Delivery> {
  private static final Duration LONG = Duration.ofDays(1);

  private final Consumer consumer;
  private @Nullable Delivery next;

  DeliveryIterator(Consumer consumer) {
    this.consumer = consumer;
  }

  @Override
  public boolean hasNext() {
    while (next == null) {
      try {
        next = consumer.receive(LONG).orElse(null);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return false;
      } catch (BlipException e) {
        if (isOrderly(e)) {
          return false;
        }
        throw e;
      }
    }
    return true;
  }

  /** Whether the consumer ended normally. A failure must not look like the end of the messages. */
  static boolean isOrderly(Throwable reason) {
    return reason instanceof BlipException.Closed || reason instanceof BlipException.ShuttingDown;
  }

  @Override
  public Delivery next() {
    if (!hasNext()) {
      throw new NoSuchElementException("the subscription has ended, or this thread is interrupted");
    }
    Delivery delivery = Objects.requireNonNull(next);
    next = null;
    return delivery;
  }
}
