package io.blipmq.threads;

import io.blipmq.api.Listening;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A running way to consume.
 *
 * @param stop stops it, from its handler or from any other thread
 * @param ended completes when it has stopped
 * @param executor runs its handler, if the way has an executor
 * @param listening empty unless the way returns one
 */
record Reader(
    Runnable stop,
    CompletableFuture<Void> ended,
    Executor executor,
    Optional<Listening> listening) {
  Reader(Listening listening, Executor executor) {
    this(listening::close, listening.ended(), executor, Optional.of(listening));
  }

  Reader(Runnable stop, CompletableFuture<Void> ended) {
    this(stop, ended, Runnable::run, Optional.empty());
  }
}
