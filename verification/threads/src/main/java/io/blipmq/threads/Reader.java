package io.blipmq.threads;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A running way to consume.
 *
 * @param stop stops it, from its handler or from any other thread
 * @param ended completes when it has stopped
 * @param executor runs its handler, if the way has an executor
 */
record Reader(Runnable stop, CompletableFuture<Void> ended, Executor executor) {
  Reader(Runnable stop, CompletableFuture<Void> ended) {
    this(stop, ended, Runnable::run);
  }
}
