package io.blipmq.api.internal;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * Starts every thread on which the library calls a program. Any thread may call it.
 *
 * <p>Callbacks and timeouts run on platform threads, so they need neither the common pool nor a
 * free carrier. Those threads are daemons, and end after a second without work. While {@value
 * #MAX_PLATFORM_THREADS} callbacks run or block, further ones get virtual threads. If no carrier is
 * free then, they get platform threads after all.
 */
public final class LibraryThreads {
  private static final String CALLBACK = "blipmq-callback";
  private static final Queue<Runnable> CALLBACKS = new ConcurrentLinkedQueue<>();

  /** Whether a thread is on its way to the callbacks. One at a time keeps a burst's threads few. */
  private static final AtomicBoolean WAKING = new AtomicBoolean();

  private static final int MAX_PLATFORM_THREADS = 128;
  private static final AtomicInteger POOL_BUSY = new AtomicInteger();
  private static final long CARRIER_PATIENCE_MILLIS = 50;

  /** Whether a virtual thread for callbacks has not begun to run yet. */
  private static volatile boolean awaitsCarrier;

  private static final Executor POOL =
      new ThreadPoolExecutor(
          0, Integer.MAX_VALUE, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), daemons(CALLBACK));
  private static final ScheduledThreadPoolExecutor TIMER = timer("blipmq-timeout");
  private static final List<ScheduledThreadPoolExecutor> RESUBMITTERS =
      Stream.generate(() -> timer("blipmq-yield")).limit(8).toList();

  /** Long enough for a task that yields to leave its thread. */
  private static final long YIELD_NANOS = 20_000;

  private LibraryThreads() {}

  /** Runs a task on a new virtual thread, which inherits only the context class loader. */
  public static Thread start(String name, Runnable task) {
    Thread thread =
        Thread.ofVirtual().name(name).inheritInheritableThreadLocals(false).unstarted(task);
    thread.setContextClassLoader(Thread.currentThread().getContextClassLoader());
    thread.start();
    return thread;
  }

  /** Runs a task on a callback thread. It may block without delaying other tasks. */
  public static void dispatch(Runnable task) {
    CALLBACKS.add(task);
    wake();
  }

  /** Like {@link #dispatch}, after a delay. */
  public static Future<?> after(long delayNanos, Runnable task) {
    return TIMER.schedule(() -> dispatch(task), delayNanos, TimeUnit.NANOSECONDS);
  }

  /**
   * Runs an action that submits work to a fork-join pool, so that the pool's other work gets a
   * turn. Such a pool has a queue for each submitting thread, and a worker stays with one queue
   * until that is empty. So the actions are spread over several threads. They must not block.
   */
  public static void resubmit(Runnable submission) {
    var ignored =
        RESUBMITTERS
            .get(ThreadLocalRandom.current().nextInt(RESUBMITTERS.size()))
            .schedule(submission, YIELD_NANOS, TimeUnit.NANOSECONDS);
  }

  /** Lets other virtual threads use this one's carrier, which belongs to a fork-join pool too. */
  public static void yieldCarrier() {
    if (Thread.currentThread().isVirtual()) {
      Semaphore turn = new Semaphore(0);
      resubmit(turn::release);
      turn.acquireUninterruptibly();
    }
  }

  /**
   * Returns whether this thread serves sockets, a journal or timers, and so must run no handler.
   */
  public static boolean isBrokerThread() {
    return Thread.currentThread() instanceof BrokerThread;
  }

  private static void wake() {
    if (!CALLBACKS.isEmpty() && WAKING.compareAndSet(false, true)) {
      try {
        if (POOL_BUSY.get() < MAX_PLATFORM_THREADS || awaitsCarrier) {
          startOnPlatform();
        } else {
          startOnCarrier();
        }
      } catch (OutOfMemoryError noThread) {
        WAKING.set(false);
        throw noThread;
      }
    }
  }

  private static void startOnPlatform() {
    POOL.execute(() -> {
      POOL_BUSY.incrementAndGet();
      try {
        runCallbacks();
      } finally {
        POOL_BUSY.decrementAndGet();
      }
    });
  }

  private static void startOnCarrier() {
    awaitsCarrier = true;
    Future<?> fallback =
        TIMER.schedule(
            LibraryThreads::startOnPlatform, CARRIER_PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    Thread.ofVirtual()
        .name(CALLBACK)
        .inheritInheritableThreadLocals(false)
        .start(() -> {
          awaitsCarrier = false;
          fallback.cancel(false);
          runCallbacks();
        });
  }

  private static void runCallbacks() {
    WAKING.set(false);
    for (Runnable task = CALLBACKS.poll(); task != null; task = CALLBACKS.poll()) {
      wake();
      task.run();
      Thread.interrupted();
    }
  }

  private static ScheduledThreadPoolExecutor timer(String name) {
    var timer = new ScheduledThreadPoolExecutor(0, daemons(name));
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(1, TimeUnit.SECONDS);
    return timer;
  }

  private static ThreadFactory daemons(String name) {
    return Thread.ofPlatform().name(name).daemon().inheritInheritableThreadLocals(false).factory();
  }
}
