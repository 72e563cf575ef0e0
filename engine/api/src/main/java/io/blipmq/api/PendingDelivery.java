package io.blipmq.api;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The future of a typed delivery. While the bad-payload policy consumes the messages that arrive,
 * it receives again, in a loop and not by recursion. Cancelling it, or a timeout, cancels the
 * pending receive; a message that arrives at that moment is returned to the subscription.
 */
final class PendingDelivery<T> extends CompletableFuture<TypedDelivery<T>> {
  private final TypedConsumer<T> consumer;
  private volatile @Nullable CompletableFuture<Delivery> waiting;

  private PendingDelivery(TypedConsumer<T> consumer) {
    this.consumer = consumer;
  }

  static <T> CompletableFuture<TypedDelivery<T>> of(TypedConsumer<T> consumer) {
    PendingDelivery<T> pending = new PendingDelivery<>(consumer);
    var ignored = pending.whenComplete((delivery, failure) -> pending.stopWaiting());
    pending.ask();
    return pending;
  }

  private void ask() {
    while (!isDone()) {
      CompletableFuture<Delivery> asked = consumer.untyped().receiveAsync();
      waiting = asked;
      if (isDone()) {
        stopWaiting();
      }
      if (!asked.isDone()) {
        var ignored = asked.whenComplete((delivery, failure) -> arrivedLater(asked));
        return;
      }
      arrived(asked);
    }
  }

  private void stopWaiting() {
    CompletableFuture<Delivery> asked = waiting;
    if (asked != null) {
      asked.cancel(false);
    }
  }

  private void arrivedLater(CompletableFuture<Delivery> asked) {
    arrived(asked);
    ask();
  }

  private void arrived(CompletableFuture<Delivery> asked) {
    if (asked.isCancelled()) {
      cancel(false);
      return;
    }
    try {
      Delivery delivery = asked.join();
      consumer.admit(delivery).ifPresent(typed -> hand(typed, delivery));
    } catch (CompletionException ended) {
      completeExceptionally(ended.getCause() == null ? ended : ended.getCause());
    }
  }

  private void hand(TypedDelivery<T> typed, Delivery delivery) {
    if (!complete(typed)) {
      var ignored = consumer.settle(Settlement.Retry.now(List.of(delivery)));
    }
  }
}
