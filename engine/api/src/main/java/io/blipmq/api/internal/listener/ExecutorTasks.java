package io.blipmq.api.internal.listener;

import io.blipmq.api.internal.LibraryThreads;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The tasks that one listener or Flow subscriber gives to a program's executor. Each task either
 * runs or is refused, once, and none runs on a broker's thread. Thread-safe.
 */
final class ExecutorTasks {
  /** How long a task that has finished its work may still occupy the executor's thread. */
  private static final long FINISHING_NANOS = 1_000_000_000;

  private static final long RETRY_NANOS = 1_000_000;
  private static final long WATCH_NANOS = 500_000_000;

  private final Executor executor;
  private final Map<Long, Task> unfinished = new ConcurrentHashMap<>();
  private final AtomicLong numbers = new AtomicLong();
  private final AtomicBoolean watching = new AtomicBoolean();

  /** Whether the next task goes behind the other work of a fork-join pool. */
  private volatile boolean yielding;

  private volatile long finishedNanos = System.nanoTime() - FINISHING_NANOS;

  ExecutorTasks(Executor executor) {
    this.executor = executor;
  }

  void submit(Runnable work, java.util.function.Consumer<Throwable> refused) {
    Task task = enqueue(new Task(work, refused));
    if (!yielding || !submitFromOutside(task)) {
      task.offer(true);
    }
  }

  /** On a worker of a fork-join executor, lets its other work go before the next task. */
  boolean yieldWithNextTask() {
    boolean onWorker = executor.equals(ForkJoinTask.getPool());
    yielding = onWorker;
    return onWorker;
  }

  /**
   * The worker waits, so the pool never looks idle in between. Returns false if the pool has shut
   * down, and so accepts tasks only from its workers.
   */
  private boolean submitFromOutside(Task task) {
    yielding = false;
    if (!executor.equals(ForkJoinTask.getPool())) {
      return false;
    }
    var accepted = new AtomicBoolean();
    var done = new Semaphore(0);
    LibraryThreads.resubmit(() -> {
      accepted.set(task.execute() == null);
      done.release();
    });
    done.acquireUninterruptibly();
    return accepted.get();
  }

  private Task enqueue(Task task) {
    unfinished.put(task.number, task);
    return task;
  }

  private boolean withdraw(Task task) {
    return task.claim() && unfinished.remove(task.number, task);
  }

  private List<Task> queued() {
    return unfinished.values().stream()
        .filter(task -> task.owner.get() == null)
        .sorted(Comparator.comparingLong(task -> task.number))
        .toList();
  }

  private Stream<Task> runningHere() {
    return unfinished.values().stream()
        .filter(task -> Thread.currentThread().equals(task.owner.get()));
  }

  /**
   * Submits work behind the executor's other tasks; returns false if it may have no room. A full
   * executor may discard the work, or block until the current task ends.
   */
  boolean requeue(Runnable work) {
    if (!isPool(ExecutorTasks::hasRoom)) {
      return false;
    }
    Task task = enqueue(new Task(work, ignored -> {}));
    return task.execute() == null || !withdraw(task);
  }

  private static boolean hasRoom(ExecutorService pool) {
    return !(pool instanceof ThreadPoolExecutor known) || known.getQueue().remainingCapacity() > 0;
  }

  /** Returns whether the current thread is running one of these tasks. */
  boolean isInTask() {
    return runningHere().findAny().isPresent();
  }

  /** Like {@link #isInTask}, but false if the executor has only borrowed its caller's thread. */
  boolean isOnExecutor() {
    return isInTask() && runningHere().noneMatch(Task::borrowsThread);
  }

  private boolean mayBeFinishing() {
    return System.nanoTime() - finishedNanos < FINISHING_NANOS || isOnExecutor();
  }

  /** Notes that the current task is about to make room for another, and then end. */
  void finishing() {
    finishedNanos = System.nanoTime();
  }

  private boolean isShutdown() {
    return isPool(ExecutorService::isShutdown);
  }

  private boolean isPool(Predicate<ExecutorService> state) {
    try {
      return executor instanceof ExecutorService pool && state.test(pool);
    } catch (IllegalStateException | UnsupportedOperationException managed) {
      return false; // an application server's executor does not tell
    }
  }

  /**
   * Refuses the queued tasks if {@code shutdownNow} drops them, and offers them again if a full
   * pool has discarded them. An executor announces neither, so a timer checks for as long as a task
   * is queued.
   */
  void watch() {
    if (executor instanceof ExecutorService && !watching.get() && !watching.getAndSet(true)) {
      boolean wasEmptied = isPool(ExecutorTasks::isEmptied);
      var ignored = LibraryThreads.after(WATCH_NANOS, () -> check(wasEmptied));
    }
  }

  /** An empty queue counts only the second time, because a worker may just have taken a task. */
  private void check(boolean wasEmptied) {
    watching.set(false);
    if (wasEmptied || isPool(ExecutorService::isTerminated)) {
      refuseQueued();
    } else if (!queued().isEmpty()) {
      if (isPool(ExecutorTasks::hasDiscarded)) {
        offerAgain();
      }
      watch();
    }
  }

  private static boolean isEmptied(ExecutorService pool) {
    return pool.isShutdown()
        && pool instanceof ThreadPoolExecutor known
        && known.getQueue().isEmpty();
  }

  private static boolean hasDiscarded(ExecutorService pool) {
    return pool instanceof ThreadPoolExecutor known
        && known.getQueue().isEmpty()
        && !(known.getRejectedExecutionHandler() instanceof ThreadPoolExecutor.AbortPolicy)
        && !(known.getRejectedExecutionHandler() instanceof ThreadPoolExecutor.CallerRunsPolicy);
  }

  private void offerAgain() {
    for (Task task : queued()) {
      if (task.submitter == null) {
        var ignored = task.execute();
      }
    }
  }

  private void refuseQueued() {
    var reason = new RejectedExecutionException("the executor has shut down, and dropped a call");
    queued().forEach(task -> task.refuse(reason));
  }

  private final class Task implements Runnable {
    private final long number = numbers.incrementAndGet();

    /** The thread that runs or refuses this task; null while it is queued. */
    private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();

    private final Runnable work;
    private final java.util.function.Consumer<Throwable> refused;

    /** The thread that is within {@code execute}. Others may see a stale value. */
    private @Nullable Thread submitter;

    Task(Runnable work, java.util.function.Consumer<Throwable> refused) {
      this.work = work;
      this.refused = refused;
    }

    boolean claim() {
      return owner.compareAndSet(null, Thread.currentThread());
    }

    boolean borrowsThread() {
      return Thread.currentThread().equals(submitter);
    }

    void offer(boolean first) {
      Throwable failure = execute();
      if (failure instanceof RejectedExecutionException && mayBeFinishing() && !isShutdown()) {
        var ignored = LibraryThreads.after(first ? 0 : RETRY_NANOS, () -> offer(false));
      } else if (failure != null) {
        refuse(failure);
      }
    }

    /** Passes this task to the executor, and returns what that throws. */
    @Nullable Throwable execute() {
      submitter = Thread.currentThread();
      try {
        executor.execute(this);
        return null;
      } catch (RuntimeException | Error e) {
        return e;
      } finally {
        submitter = null;
      }
    }

    void refuse(Throwable reason) {
      if (withdraw(this)) {
        refused.accept(reason);
      }
    }

    @Override
    public void run() {
      Thread thread = Thread.currentThread();
      boolean borrowed = borrowsThread();
      if (borrowed && LibraryThreads.isBrokerThread()) {
        // The executor runs tasks on its caller, so another thread has to be the caller.
        if (withdraw(this)) {
          Task moved = enqueue(new Task(work, refused));
          LibraryThreads.dispatch(() -> moved.offer(true));
        }
        return;
      }
      if (!claim()) {
        return;
      }
      // An earlier interrupt was meant for the thread's owner or for another call.
      boolean interrupted = thread.isInterrupted() && !isShutdown() && Thread.interrupted();
      try {
        work.run();
      } finally {
        unfinished.remove(number);
        if (!borrowed) {

          finishing();
        }
        if (interrupted) {
          thread.interrupt();
        }
      }
    }
  }
}
