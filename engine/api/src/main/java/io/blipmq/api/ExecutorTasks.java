package io.blipmq.api;

import io.blipmq.api.internal.LibraryThreads;
import io.blipmq.api.internal.Printable;
import io.blipmq.api.internal.Relay;
import io.blipmq.api.internal.Warnings;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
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
  private final AtomicBoolean warned = new AtomicBoolean();

  /** The executor's own thread that finished a task last. */
  private volatile @Nullable Thread lastThread;

  /** The {@link LibraryThreads#relay} that was last given a task. */
  private volatile @Nullable Relay relay;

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

  /** Lets a broker's thread wait for the tasks that it has passed on, but not for a pool's. */
  void awaitRelay() {
    Relay last = relay;
    if (last != null && !(executor instanceof ThreadPoolExecutor)) {
      last.awaitHandlers();
    }
  }

  boolean isWorking() {
    return unfinished.values().stream()
        .anyMatch(task -> ThreadActivity.isWorking(task.owner.get()));
  }

  /** Submits work from the current thread's relay, behind the work that waits there. */
  private void submitFromRelay(Runnable work, java.util.function.Consumer<Throwable> refused) {
    Relay next = LibraryThreads.relay();
    relay = next;
    Task task = enqueue(new Task(work, refused));
    task.relayed = true;
    next.execute(() -> task.offer(true));
  }

  /** Returns whether other work waits for the current thread, which is the relay of these tasks. */
  boolean delaysRelay() {
    return isOnRelay() && !LibraryThreads.relay().getQueue().isEmpty();
  }

  /** Returns whether the current thread is the relay of these tasks. */
  boolean isOnRelay() {
    return LibraryThreads.isOn(relay);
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

  /** Passes the queued tasks to the executor once more; returns false if it has terminated. */
  private boolean offerAgain() {
    for (Task task : queued()) {
      Throwable failure = task.relayed || task.submitter != null ? null : task.execute();
      if (failure != null) {
        // Behind a wrapper, only the text tells a terminated pool from a full one.
        return !(failure + " " + failure.getCause())
            .toLowerCase(Locale.ROOT)
            .contains("terminated");
      }
    }
    return true;
  }

  private void refuseQueued() {
    var reason = new RejectedExecutionException("the executor has shut down, and dropped a call");
    queued().forEach(task -> task.refuse(reason));
  }

  /** Runs the tasks if they wait for the current thread; returns whether they all still wait. */
  boolean runOrFindStuck() {
    List<Task> queued = queued();
    if (queued.isEmpty() || queued.size() < unfinished.size()) {
      return false;
    }
    if (mayRunHere() || isOnRelay()) {
      queued.forEach(Task::run);
    } else if (isPool(ExecutorService::isTerminated)) {
      refuseQueued();
    }
    return !queued().isEmpty();
  }

  /** A wrapper may add context or exclusion, so its pool's other workers go first. */
  private boolean mayRunHere() {
    Thread self = Thread.currentThread();
    return self.equals(lastThread)
        && (isStandardPool() || !ThreadActivity.hasOtherBusyWorker(self));
  }

  /** Offers stuck tasks again; returns false if the current thread must not wait for them. */
  boolean revive() {
    Thread last = lastThread;
    boolean hasOtherThread =
        last == null
            ? relay != null
            : (last.isVirtual() || last.isAlive()) && !ThreadActivity.isClosing(last);
    if (!hasOtherThread && !warned.getAndSet(true)) {
      Warnings.warn(
          Listening.class,
          "event=listener_close_waits thread="
              + Printable.value(Thread.currentThread().getName())
              + " reason=\"the executor has not started a queued call; on the executor's own"
              + " thread, close may hang or return before that call, so use unsubscribe there\"");
    }
    if (!hasOtherThread && hasNoWorkerLeft(last)) {
      return false;
    }
    boolean accepted = isPool(pool -> !hasRoom(pool)) || offerAgain();
    return accepted || hasOtherThread || isPool(pool -> !pool.isTerminated());
  }

  /**
   * Only a fork-join pool tells which threads are its own. Any other executor that starts nothing
   * must be waiting for this thread or an exiting one, if that is of the right kind, and no other
   * worker is busy.
   */
  private boolean hasNoWorkerLeft(@Nullable Thread last) {
    if (executor instanceof ForkJoinPool) {
      return executor.equals(ForkJoinTask.getPool()) && !ThreadActivity.hasOtherForkJoinWorker();
    }
    Stream<Thread> held = ThreadActivity.currentAndExiting();
    boolean rightKind =
        executor instanceof ExecutorService
            ? isStandardPool()
                && !hasVirtualWorkers()
                && held.anyMatch(ThreadActivity::isPoolWorker)
            : (last == null || ThreadActivity.isUiThread(last))
                && held.anyMatch(ThreadActivity::isUiThread);
    return rightKind && !ThreadActivity.hasOtherBusyWorker(last);
  }

  private boolean isStandardPool() {
    return executor instanceof ThreadPoolExecutor
        || executor.getClass().getEnclosingClass() == Executors.class;
  }

  /** Virtual threads cannot be listed. */
  private boolean hasVirtualWorkers() {
    return executor instanceof ThreadPoolExecutor pool
        // style: only names the class of that factory
        && Thread.ofVirtual().factory().getClass().isInstance(pool.getThreadFactory());
  }

  private final class Task implements Runnable {
    private final long number = numbers.incrementAndGet();

    /** The thread that runs or refuses this task; null while it is queued. */
    private final AtomicReference<@Nullable Thread> owner = new AtomicReference<>();

    private final Runnable work;
    private final java.util.function.Consumer<Throwable> refused;

    /** The thread that is within {@code execute}. Others may see a stale value. */
    private @Nullable Thread submitter;

    /** Whether this task has already waited for its turn on a relay. */
    private boolean relayed;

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
      if (borrowed && (LibraryThreads.isBrokerThread() || (!relayed && delaysRelay()))) {
        if (withdraw(this)) {
          submitFromRelay(work, refused);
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
          lastThread = thread;
          finishing();
        }
        if (interrupted) {
          thread.interrupt();
        }
      }
    }
  }
}
