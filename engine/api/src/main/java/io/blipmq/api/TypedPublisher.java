package io.blipmq.api;

import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Flow;
import org.jspecify.annotations.Nullable;

/**
 * Adapts a typed consumer to a {@link Flow.Publisher}. It requests a replacement for each delivery
 * that the bad-payload policy settles.
 */
record TypedPublisher<T>(Flow.Publisher<Delivery> deliveries, TypedConsumer<T> typed)
    implements Flow.Publisher<TypedDelivery<T>> {
  @Override
  public void subscribe(Flow.Subscriber<? super TypedDelivery<T>> subscriber) {
    Objects.requireNonNull(subscriber, "subscriber");
    deliveries.subscribe(new Admitting<>(typed, subscriber));
  }

  private static final class Admitting<T> implements Flow.Subscriber<Delivery> {
    private final TypedConsumer<T> typed;
    private final Flow.Subscriber<? super TypedDelivery<T>> subscriber;
    private Flow.@Nullable Subscription subscription;

    Admitting(TypedConsumer<T> typed, Flow.Subscriber<? super TypedDelivery<T>> subscriber) {
      this.typed = typed;
      this.subscriber = subscriber;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      this.subscription = subscription;
      subscriber.onSubscribe(subscription);
    }

    @Override
    public void onNext(Delivery delivery) {
      Optional<TypedDelivery<T>> admitted = typed.admit(delivery);
      if (admitted.isPresent()) {
        subscriber.onNext(admitted.get());
      } else {
        Objects.requireNonNull(subscription).request(1);
      }
    }

    @Override
    public void onError(Throwable reason) {
      subscriber.onError(reason);
    }

    @Override
    public void onComplete() {
      subscriber.onComplete();
    }
  }
}
