package io.blipmq.journal;

import io.blipmq.core.port.Blocking;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/** Runs histories, one at a time. Where the engine would wait, this thread steps the log. */
public final class SimulationThread extends ForkJoinWorkerThread implements Blocking.OnlyThread {
  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private SimulationWorld world;

  private SimulationThread(ForkJoinPool pool) {
    super(pool);
  }

  /** Runs work, including its parallel streams, on one simulation thread for each processor. */
  public static void runAll(Runnable work) {
    int threads = Runtime.getRuntime().availableProcessors();
    var pool = new ForkJoinPool(threads, SimulationThread::new, null, false);
    try {
      var done = new FutureTask<>(work, true);
      pool.execute(done);
      done.get();
    } catch (InterruptedException | ExecutionException e) {
      throw new AssertionError(e);
    } finally {
      pool.shutdownNow();
    }
  }

  static SimulationThread current() {
    return (SimulationThread) Thread.currentThread();
  }

  void begin(SimulationWorld next) {
    world = next;
    tasks.clear();
  }

  /** Runs one of the engine's background tasks; returns false if there is none. */
  boolean runTask() {
    Runnable task = tasks.poll();
    if (task != null) {
      task.run();
    }
    return task != null;
  }

  @Override
  public void complete(Future<?> future) {
    world.await(future);
  }

  @Override
  public void later(Runnable task) {
    tasks.add(task);
  }
}
