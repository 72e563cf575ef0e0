package io.blipmq.core.delivery;

import io.blipmq.api.Delivery;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The acknowledgements that a subscription's only consumer has made without the lock. Any thread.
 *
 * <p>Whoever takes the subscription's lock applies them first, as runs. So no report, deadline or
 * close can see a marked message as unsettled. Nothing takes the lock because of a mark, though, so
 * the consumer must do that soon.
 */
public final class AckMarks {
  private final ConsumerState consumer;
  private final AtomicReference<@Nullable Mark> newest = new AtomicReference<>();

  private record Mark(Delivery delivery, int index, @Nullable Mark previous) {}

  /** Replaces the marks of an earlier consumer. Requires the subscription's lock. */
  public AckMarks(ConsumerState consumer) {
    this.consumer = consumer;
    consumer.subscription.lock.beforeEach(this::apply);
  }

  /** Acknowledges a delivery. */
  public void add(Delivery delivery) {
    Mark last;
    do {
      last = newest.get();
    } while (!newest.compareAndSet(
        last, new Mark(delivery, last == null ? 0 : last.index + 1, last)));
  }

  private void apply() {
    Mark mark = newest.get() == null ? null : newest.getAndSet(null);
    if (mark != null) {
      var deliveries = new Delivery[mark.index + 1];
      for (; mark != null; mark = mark.previous) {
        deliveries[mark.index] = mark.delivery;
      }
      consumer.settle(Arrays.asList(deliveries), Disposition.ACCEPT);
    }
  }
}
