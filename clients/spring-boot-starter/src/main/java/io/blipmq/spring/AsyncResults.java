package io.blipmq.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Flow;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.FlowAdapters;
import org.springframework.core.ReactiveAdapter;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.util.ClassUtils;

/**
 * Waits for the work that a listener has returned. The wait blocks the listener's virtual thread,
 * so concurrency, key order and the extension of deadlines apply as they do to a plain method.
 */
final class AsyncResults {
  private static final boolean HAS_REACTIVE_STREAMS =
      ClassUtils.isPresent("org.reactivestreams.FlowAdapters", AsyncResults.class.getClassLoader());

  private AsyncResults() {}

  /** Returns when a future or a publisher has completed, and at once for any other value. */
  static void await(@Nullable Object result) throws ExecutionException, InterruptedException {
    Future<?> future =
        switch (result) {
          case null -> null;
          case CompletionStage<?> stage -> completion(stage);
          case Future<?> plain -> plain;
          case Flow.Publisher<?> publisher -> completion(publisher);
          default -> HAS_REACTIVE_STREAMS ? Reactive.completion(result) : null;
        };
    if (future != null) {
      future.get();
    }
  }

  /** A stage need not support {@code toCompletableFuture}. */
  private static Future<?> completion(CompletionStage<?> stage) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    var ignored =
        stage.whenComplete((value, failure) -> {
          if (failure == null) {
            done.complete(null);
          } else {
            done.completeExceptionally(failure);
          }
        });
    return done;
  }

  private static Future<?> completion(Flow.Publisher<?> publisher) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    publisher.subscribe(new Draining(done));
    return done;
  }

  /** Discards all items. */
  private record Draining(CompletableFuture<Void> done) implements Flow.Subscriber<Object> {
    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Object item) {}

    @Override
    public void onError(Throwable failure) {
      done.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      done.complete(null);
    }
  }

  /** Loaded only if the application has Reactive Streams. */
  private static final class Reactive {
    private Reactive() {}

    static @Nullable Future<?> completion(Object result) {
      if (result instanceof org.reactivestreams.Publisher<?> publisher) {
        return AsyncResults.completion(FlowAdapters.toFlowPublisher(publisher));
      }
      ReactiveAdapter adapter =
          ReactiveAdapterRegistry.getSharedInstance().getAdapter(result.getClass());
      return adapter == null ? null : completion(adapter.toPublisher(result));
    }
  }
}
