package io.blipmq.api.internal.listener;

import io.blipmq.api.CancelSignal;
import io.blipmq.api.Consumer;
import io.blipmq.api.Delivery;
import io.blipmq.api.DeliveryListener;
import io.blipmq.api.ListenOptions;
import io.blipmq.api.Listening;
import io.blipmq.api.internal.CancelSignals;
import io.blipmq.api.internal.WorkTracker;
import java.time.Duration;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.Flow;

/** Builds iterators, publishers and listeners on the basic methods of a consumer. */
public interface StandardConsumer extends Consumer {
  @Override
  default Optional<Delivery> receiveRetained(Duration timeout) throws InterruptedException {
    return FirstValues.receive(this, timeout);
  }

  @Override
  default Iterator<Delivery> iterator() {
    return new DeliveryIterator(this);
  }

  @Override
  default Flow.Publisher<Delivery> publisher(Executor executor) {
    return new DeliveryPublisher(this, executor);
  }

  @Override
  default Listening onMessage(DeliveryListener handler) {
    return listen(RunningListener.OWN_THREAD, handler);
  }

  @Override
  default Listening listen(ListenOptions options, DeliveryListener listener) {
    return listen(RunningListener.NEW_THREADS, options, listener);
  }

  @Override
  default Listening listen(Executor executor, ListenOptions options, DeliveryListener listener) {
    return RunningListener.start(this, executor, options, listener);
  }

  @Override
  default CancelSignal cancelSignal(Delivery delivery) {
    if (!(this instanceof WorkTracker<?> tracker)) {
      throw new UnsupportedOperationException("this implementation does not support cancelSignal");
    }
    var attempt =
        new CancelSignals.Attempt(
            delivery.topic(), delivery.partition(), delivery.offset(), delivery.attempt());
    return CancelSignal.of(tracker.cancelSignals().of(attempt));
  }
}
