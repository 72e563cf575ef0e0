package io.blipmq.threads;

import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadFactory;

/** The threads, resources and outcome of one execution. Thread-safe. */
final class Scope {
  private final ThreadFactory threads;
  private final Deque<Runnable> cleanups = new ConcurrentLinkedDeque<>();
  private final CompletableFuture<Void> outcome = new CompletableFuture<>();

  interface Task {
    void run() throws InterruptedException, ExecutionException;
  }

  Scope(ThreadFactory threads) {
    this.threads = threads;
  }

  Thread start(Runnable task) {
    Thread thread = threads.newThread(task);
    thread.start();
    return thread;
  }

  /** Starts a thread whose failure fails the execution. */
  Thread fork(Task task) {
    return start(() -> guard(task));
  }

  void guard(Task task) {
    try {
      task.run();
    } catch (InterruptedException | ExecutionException | RuntimeException | AssertionError e) {
      fail(e);
    }
  }

  void fail(Throwable failure) {
    outcome.completeExceptionally(failure);
  }

  /** Fails the execution without throwing, because the library would catch a handler's error. */
  void check(boolean holds, String otherwise, Object detail) {
    if (!holds) {
      fail(new AssertionError(otherwise + ": " + detail));
    }
  }

  CompletableFuture<Void> outcome() {
    return outcome;
  }

  void atEnd(Runnable cleanup) {
    cleanups.push(cleanup);
  }

  void cleanUp() {
    for (Runnable next = cleanups.poll(); next != null; next = cleanups.poll()) {
      next.run();
    }
  }
}
