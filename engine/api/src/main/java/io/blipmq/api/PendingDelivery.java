package io.blipmq.api;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The future of a typed delivery. While the bad-payload policy consumes the messages that arrive,
 * it receives again, in a loop and not by recursion. Cancelling it, or a timeout, cancels the
 * pending receive first. If that has a message already, the message decides: the caller waits until
 * it is decoded, and this future completes with it unless the policy consumes it.
 */
final class PendingDelivery<T> extends CompletableFuture<TypedDelivery<T>> {
  private final TypedConsumer<T> consumer;

  /** Completes when receiving has ended, and before any callback of this future runs. */
  private final CompletableFuture<Optional<TypedDelivery<T>>> received = new CompletableFuture<>();

  private volatile @Nullable CompletableFuture<Delivery> waiting;
  private volatile boolean withdrawn;

  /** The thread that is receiving or decoding, which must not wait for itself. */
  private volatile @Nullable Thread working;

  private PendingDelivery(TypedConsumer<T> consumer) {
    this.consumer = consumer;
  }

  static <T> CompletableFuture<TypedDelivery<T>> of(TypedConsumer<T> consumer) {
    PendingDelivery<T> pending = new PendingDelivery<>(consumer);
    pending.receive(pending.ask());
    return pending;
  }

  private CompletableFuture<Delivery> ask() {
    CompletableFuture<Delivery> asked = consumer.untyped().receiveAsync();
    waiting = asked;
    if (withdrawn) {
      asked.cancel(false);
    }
    return asked;
  }

  private void receive(CompletableFuture<Delivery> first) {
    working = Thread.currentThread();
    CompletableFuture<Delivery> asked = first;
    try {
      for (; asked.isDone(); asked = ask()) {
        Optional<TypedDelivery<T>> admitted =
            withdrawn && asked.isCancelled() ? Optional.empty() : consumer.admit(asked.join());
        if (admitted.isPresent() || withdrawn) {
          boolean abandoned = isDone();
          received.complete(admitted);
          admitted.ifPresent(abandoned ? this::giveBack : super::complete);
          return;
        }
      }
    } catch (RuntimeException | Error e) {
      received.complete(Optional.empty());
      super.completeExceptionally(
          e instanceof CompletionException && e.getCause() != null ? e.getCause() : e);
      return;
    }
    working = null;
    CompletableFuture<Delivery> later = asked;
    var ignored = later.whenComplete((delivery, failure) -> receive(later));
  }

  private void giveBack(TypedDelivery<T> typed) {
    var ignored = consumer.settle(Settlement.Retry.now(List.of(typed.delivery())));
  }

  private void withdraw() {
    withdrawn = true;
    if (!Objects.requireNonNull(waiting).cancel(false) && !Thread.currentThread().equals(working)) {
      received.join().ifPresent(super::complete);
    }
  }

  @Override
  public boolean cancel(boolean mayInterrupt) {
    withdraw();
    return super.cancel(mayInterrupt);
  }

  @Override
  public boolean complete(TypedDelivery<T> value) {
    withdraw();
    return super.complete(value);
  }

  @Override
  public boolean completeExceptionally(Throwable failure) {
    withdraw();
    return super.completeExceptionally(failure);
  }
}
