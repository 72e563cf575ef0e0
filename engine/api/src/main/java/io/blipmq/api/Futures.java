package io.blipmq.api;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** Waits for futures on behalf of this package's blocking methods. */
final class Futures {
  private Futures() {}

  /** Waits for a future, and rethrows its {@link BlipException} without a wrapper. */
  static <T> T join(CompletableFuture<T> future) throws InterruptedException {
    try {
      return future.get();
    } catch (ExecutionException e) {
      Throwable cause = e.getCause();
      if (cause instanceof BlipException blip) {
        throw blip.here();
      }
      throw new IllegalStateException("broker failed: " + cause, cause);
    } catch (CancellationException e) {
      throw new IllegalStateException("cancelled while waiting", e);
    }
  }
}
