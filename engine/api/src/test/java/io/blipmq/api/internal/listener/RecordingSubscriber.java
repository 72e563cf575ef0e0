package io.blipmq.api.internal.listener;

import io.blipmq.api.Delivery;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;

/** Records the signals of a Flow publisher. */
class RecordingSubscriber implements Flow.Subscriber<Delivery> {
  final Queue<String> signals = new ConcurrentLinkedQueue<>();
  volatile Flow.Subscription subscription;
  private final long initialDemand;

  RecordingSubscriber(long initialDemand) {
    this.initialDemand = initialDemand;
  }

  @Override
  public void onSubscribe(Flow.Subscription given) {
    subscription = given;
    signals.add("subscribed");
    given.request(initialDemand);
  }

  @Override
  public void onNext(Delivery delivery) {
    signals.add("next " + delivery.offset());
  }

  @Override
  public void onError(Throwable failure) {
    signals.add(failure.getClass().getSimpleName());
  }

  @Override
  public void onComplete() {
    signals.add("complete");
  }
}
