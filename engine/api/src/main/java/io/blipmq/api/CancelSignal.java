package io.blipmq.api;

import io.blipmq.api.internal.LibraryThreads;
import java.util.concurrent.CompletableFuture;

/**
 * Tells a handler that its job has been {@linkplain Job#cancel canceled}. Get one from {@link
 * Consumer#cancelSignal}. Instances are thread-safe.
 *
 * <p>The handler is not interrupted. It should stop soon, because the job keeps its key and its
 * slot until then. The job is dropped whether the handler returns or throws.
 */
public final class CancelSignal {
  private final CompletableFuture<?> canceled;

  private CancelSignal(CompletableFuture<?> canceled) {
    this.canceled = canceled;
  }

  /** Returns a signal that is raised when a future completes, for example to test a handler. */
  public static CancelSignal of(CompletableFuture<?> canceled) {
    return new CancelSignal(canceled);
  }

  /** Returns whether the job has been canceled. Performs no I/O. */
  public boolean isCanceled() {
    return canceled.isDone();
  }

  /**
   * Returns a future that completes when the job is canceled. It completes on a thread of its own,
   * so its callbacks may block. It never completes if the delivery ends first.
   */
  public CompletableFuture<Void> whenCanceled() {
    return canceled.handleAsync((result, failure) -> null, task -> LibraryThreads.start("", task));
  }
}
