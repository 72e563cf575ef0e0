package io.blipmq.api;

import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Infers whether a wait for a handler can end. Executors do not identify their threads, and
 * handlers do not say what they wait for. Each answer is a snapshot. Any thread may call it.
 */
final class ThreadActivity {
  private ThreadActivity() {}

  /** Returns whether a thread computes, sleeps or does I/O, and so needs no other thread. */
  static boolean isWorking(@Nullable Thread thread) {
    return thread != null
        && thread.isAlive()
        && thread.getState() != Thread.State.BLOCKED
        && LockSupport.getBlocker(thread) == null;
  }

  static boolean isUiThread(Thread thread) {
    return thread.getName().startsWith("AWT-EventQueue")
        || thread.getName().equals("JavaFX Application Thread");
  }

  static boolean isPoolWorker(Thread thread) {
    return isIn(thread, ThreadPoolExecutor.class, "runWorker");
  }

  /**
   * Returns whether a thread waits for a listener, or for the shutdown hooks that may close one.
   */
  static boolean isClosing(Thread thread) {
    return isIn(thread, Listening.class, "close") || isExiting(thread);
  }

  /** Returns the current thread, and those that will never return from {@code System.exit}. */
  static Stream<Thread> currentAndExiting() {
    return Stream.concat(
        Stream.of(Thread.currentThread()), others().filter(ThreadActivity::isExiting));
  }

  private static boolean isExiting(Thread thread) {
    return isIn(thread, Runtime.class, "exit");
  }

  /**
   * Returns whether another worker of a pool runs a task, and so may take a queued call after it.
   *
   * @param sibling a thread of that pool, whose name differs only in a number; null for any pool
   */
  static boolean hasOtherBusyWorker(@Nullable Thread sibling) {
    String prefix = sibling == null ? "" : sibling.getName().replaceFirst("[0-9]+$", "");
    return others()
        .filter(one -> one.getName().startsWith(prefix))
        .filter(one -> isPoolWorker(one) && !isClosing(one))
        .anyMatch(one -> !isIn(one, ThreadPoolExecutor.class, "getTask"));
  }

  /** Returns whether the current thread's fork-join pool has a worker that closes no listener. */
  static boolean hasOtherForkJoinWorker() {
    return others()
        .anyMatch(one ->
            one instanceof ForkJoinWorkerThread worker
                && worker.getPool().equals(ForkJoinTask.getPool())
                && !isClosing(one));
  }

  private static Stream<Thread> others() {
    ThreadGroup root = Thread.currentThread().getThreadGroup();
    while (root.getParent() != null) {
      root = root.getParent();
    }
    Thread[] all = new Thread[2 * root.activeCount()];
    int count = root.enumerate(all);
    return Stream.of(all).limit(count).filter(one -> !one.equals(Thread.currentThread()));
  }

  private static boolean isIn(Thread thread, Class<?> type, String method) {
    return Stream.of(thread.getStackTrace())
        .anyMatch(call ->
            call.getClassName().equals(type.getName()) && call.getMethodName().equals(method));
  }
}
