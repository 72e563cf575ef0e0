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

  /** Returns the value of a future, the last item of a publisher, or any other result as it is. */
  static @Nullable Object await(@Nullable Object result)
      throws ExecutionException, InterruptedException {
    Future<?> future =
        switch (result) {
          case null -> null;
          case CompletionStage<?> stage -> completion(stage);
          case Future<?> plain -> plain;
          case Flow.Publisher<?> publisher -> completion(publisher);
          default -> HAS_REACTIVE_STREAMS ? Reactive.completion(result) : null;
        };
    return future == null ? result : future.get();
  }

  /** Converts a stage to a future; not every stage supports {@code toCompletableFuture}. */
  private static Future<?> completion(CompletionStage<?> stage) {
    CompletableFuture<@Nullable Object> done = new CompletableFuture<>();
    var ignored =
        stage.whenComplete((value, failure) -> {
          if (failure == null) {
            done.complete(value);
          } else {
            done.completeExceptionally(failure);
          }
        });
    return done;
  }

  private static Future<?> completion(Flow.Publisher<?> publisher) {
    CompletableFuture<@Nullable Object> done = new CompletableFuture<>();
    publisher.subscribe(new LastItem(done));
    return done;
  }

  /** Requests all items and keeps the last one. */
  private static final class LastItem implements Flow.Subscriber<Object> {
    private final CompletableFuture<@Nullable Object> done;
    private @Nullable Object last;

    LastItem(CompletableFuture<@Nullable Object> done) {
      this.done = done;
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(Object item) {
      last = item;
    }

    @Override
    public void onError(Throwable failure) {
      done.completeExceptionally(failure);
    }

    @Override
    public void onComplete() {
      done.complete(last);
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
