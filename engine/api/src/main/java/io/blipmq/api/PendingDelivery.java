package io.blipmq.api;

import io.blipmq.api.internal.Puller;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The future of a typed delivery. While the bad-payload policy consumes the messages that arrive,
 * it receives again. Cancelling it, or a timeout, cancels the pending receive first. If that has a
 * message already, the message decides: the caller waits until it is decoded, and this future
 * completes with it unless the policy consumes it.
 */
final class PendingDelivery<T> extends CompletableFuture<TypedDelivery<T>> {
  private final TypedConsumer<T> typed;

  /** Completes when receiving has ended, and before any callback of this future runs. */
  private final CompletableFuture<Optional<TypedDelivery<T>>> received = new CompletableFuture<>();

  private final Intake intake;

  private PendingDelivery(TypedConsumer<T> typed) {
    this.typed = typed;
    this.intake = new Intake(typed.untyped());
  }

  static <T> CompletableFuture<TypedDelivery<T>> of(TypedConsumer<T> consumer) {
    PendingDelivery<T> pending = new PendingDelivery<>(consumer);
    pending.intake.pull();
    return pending;
  }

  private final class Intake extends Puller<Delivery> {
    Intake(Consumer consumer) {
      super(consumer::receiveAsync);
    }

    @Override
    protected boolean wants() {
      return !received.isDone();
    }

    @Override
    protected void got(Delivery delivery) {
      Optional<TypedDelivery<T>> admitted = typed.admit(delivery);
      if (admitted.isPresent() && isDone()) {
        var ignored = typed.settle(Settlement.Retry.now(List.of(delivery)));
      } else if (admitted.isPresent()) {
        received.complete(admitted);
        PendingDelivery.super.complete(admitted.get());
      }
    }

    @Override
    protected void ended(@Nullable Throwable reason) {
      received.complete(Optional.empty());
      if (reason != null) {
        PendingDelivery.super.completeExceptionally(reason);
      }
    }
  }

  private void withdraw() {
    intake.stop();
    if (!intake.isInLoop()) {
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
