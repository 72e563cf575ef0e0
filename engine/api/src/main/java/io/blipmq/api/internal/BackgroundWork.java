package io.blipmq.api.internal;

/**
 * Starts the work that a broker does for its clients away from the event loops. Any thread.
 *
 * <p>The daemon uses virtual threads. But their carriers belong to the whole process, and nothing
 * takes one away from a thread that computes. So once a program embeds a broker with a port, the
 * work goes to {@link LibraryThreads#dispatch}, which needs no carrier.
 */
public final class BackgroundWork {
  private static final ThreadLocal<Boolean> DISPATCHED = ThreadLocal.withInitial(() -> false);
  private static volatile boolean avoidsCarriers;

  private BackgroundWork() {}

  /** Notes that a program's handlers may keep all carriers of this process busy. */
  public static void avoidCarriers() {
    avoidsCarriers = true;
  }

  /** Runs a task that may block. */
  public static void start(Runnable task) {
    if (avoidsCarriers) {
      LibraryThreads.dispatch(() -> runDispatched(task));
    } else {
      var ignored = Supervisor.startTask("blipmq-work", task);
    }
  }

  /** Returns whether the current thread may wait without delaying other work. */
  public static boolean mayWait() {
    return Thread.currentThread().isVirtual() || DISPATCHED.get();
  }

  private static void runDispatched(Runnable task) {
    DISPATCHED.set(true);
    try {
      task.run();
    } catch (Throwable e) {
      Supervisor.taskFailed("blipmq-work", e);
    } finally {
      DISPATCHED.remove();
    }
  }
}
