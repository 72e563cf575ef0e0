package io.blipmq.threads;

import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The executors that applications pass to the library. */
enum Pool {
  DEFAULT,
  FIXED,
  NO_QUEUE,
  /** A pool that other work keeps full, so that the submitter runs every task. */
  CALLER_RUNS,
  SINGLE,
  DIRECT,
  SHUT_DOWN,
  /** A pool whose {@code shutdownNow} drops a task that it has accepted. */
  STOPPED,
  THROWING;

  boolean breaks() {
    return this == SHUT_DOWN || this == STOPPED || this == THROWING;
  }

  /** Opens an executor for that many concurrent calls, and registers its cleanup. */
  Executor open(int size, Scope scope) {
    return switch (this) {
      case DEFAULT -> scope::start;
      case FIXED -> pool(size + 1, new LinkedBlockingQueue<>(), scope);
      case NO_QUEUE -> pool(size, new SynchronousQueue<>(), scope);
      case SINGLE -> pool(1, new LinkedBlockingQueue<>(), scope);
      case DIRECT -> Pool::runHere;
      case CALLER_RUNS -> {
        ThreadPoolExecutor pool = occupied(new SynchronousQueue<>(), scope);
        pool.setRejectedExecutionHandler((task, full) -> runHere(task));
        yield pool;
      }
      case SHUT_DOWN -> {
        ThreadPoolExecutor pool = pool(1, new LinkedBlockingQueue<>(), scope);
        pool.shutdown();
        yield pool;
      }
      case STOPPED -> occupied(new LinkedBlockingQueue<>(), scope);
      case THROWING ->
          task -> {
            throw new IntendedFailure();
          };
    };
  }

  /** The library rightly keeps a handler's interrupt, but it is not meant for the submitter. */
  private static void runHere(Runnable task) {
    task.run();
    var ignored = Thread.interrupted();
  }

  private static ThreadPoolExecutor occupied(BlockingQueue<Runnable> queue, Scope scope) {
    ThreadPoolExecutor pool = pool(1, queue, scope);
    var over = new CountDownLatch(1);
    var ignored = pool.submit(() -> over.await(1, TimeUnit.DAYS));
    scope.atEnd(over::countDown);
    return pool;
  }

  private static ThreadPoolExecutor pool(int size, BlockingQueue<Runnable> queue, Scope scope) {
    var pool =
        new ThreadPoolExecutor(
            size, size, 0, TimeUnit.SECONDS, queue, Thread.ofPlatform().daemon().factory());
    scope.atEnd(pool::shutdown);
    return pool;
  }
}
