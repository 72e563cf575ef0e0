package io.blipmq.api.internal;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;

/**
 * Starts every thread on which the library calls a program. Any thread may call it.
 *
 * <p>Callbacks and timeouts run on platform threads, so they need neither the common pool nor a
 * free carrier. Those threads are daemons, and end after a second without work.
 */
public final class LibraryThreads {
  private static final String CALLBACK = "blipmq-callback";
  private static final List<String> BROKER_THREADS =
      List.of("blipmq-client-event-loop", "blipmq-loop", "blipmq-journal", "blipmq-timer");
  private static final Queue<Runnable> CALLBACKS = new ConcurrentLinkedQueue<>();

  /** Whether a thread is on its way to the callbacks. One at a time keeps a burst's threads few. */
  private static final AtomicBoolean WAKING = new AtomicBoolean();

  private static final Executor POOL =
      new ThreadPoolExecutor(
          0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), daemons(CALLBACK));
  private static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(0, daemons("blipmq-timeout"));

  static {
    TIMER.setRemoveOnCancelPolicy(true);
    TIMER.setKeepAliveTime(1, TimeUnit.SECONDS);
  }

  private LibraryThreads() {}

  /** Runs a task on a new virtual thread. */
  public static Thread start(String name, Runnable task) {
    return Thread.ofVirtual().name(name).start(task);
  }

  /** Runs a task on a platform thread. It may block without delaying other tasks. */
  public static void dispatch(Runnable task) {
    CALLBACKS.add(task);
    wake();
  }

  /** Like {@link #dispatch}, after a delay. */
  public static Future<?> after(long delayNanos, Runnable task) {
    return TIMER.schedule(() -> dispatch(task), delayNanos, TimeUnit.NANOSECONDS);
  }

  /** Lets other virtual threads use the carrier. A mere yield can get it back at once. */
  public static void yieldCarrier() {
    if (Thread.currentThread().isVirtual()) {
      boolean interrupted = Thread.interrupted();
      LockSupport.parkNanos(1_000);
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /**
   * Returns whether this thread serves sockets, a journal or timers, and so must run no handler.
   */
  public static boolean isBrokerThread() {
    String name = Thread.currentThread().getName();
    return name.startsWith("blipmq-") && BROKER_THREADS.stream().anyMatch(name::startsWith);
  }

  private static void wake() {
    if (!CALLBACKS.isEmpty() && WAKING.compareAndSet(false, true)) {
      try {
        POOL.execute(LibraryThreads::runCallbacks);
      } catch (OutOfMemoryError noThread) {
        WAKING.set(false);
        throw noThread;
      }
    }
  }

  private static void runCallbacks() {
    WAKING.set(false);
    for (Runnable task = CALLBACKS.poll(); task != null; task = CALLBACKS.poll()) {
      wake();
      task.run();
      Thread.interrupted();
    }
  }

  private static ThreadFactory daemons(String name) {
    return Thread.ofPlatform().name(name).daemon().inheritInheritableThreadLocals(false).factory();
  }
}
