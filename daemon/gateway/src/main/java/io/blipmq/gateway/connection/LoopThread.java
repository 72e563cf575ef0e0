package io.blipmq.gateway.connection;

import io.blipmq.api.internal.Supervisor;
import io.blipmq.core.port.EventLoopThread;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/** The thread of an event loop. */
// style: EventLoops puts the body of the loop under Supervisor
public final class LoopThread extends FastThreadLocalThread implements EventLoopThread {
  private final Supervisor supervisor = new Supervisor();
  private @Nullable Runnable last;

  /** Whether {@link #settle} is running. */
  private boolean settling;

  /** Whether {@link #settle} has to run the scheduled action before it returns. */
  private boolean urgent;

  private LoopThread(ThreadGroup group, Runnable loop, String name) {
    super(group, loop, name);
  }

  static ThreadFactory factory() {
    return new DefaultThreadFactory("blipmq-loop", true) {
      @Override
      protected Thread newThread(Runnable loop, String name) {
        return new LoopThread(threadGroup, loop, name);
      }
    };
  }

  @Override
  public boolean afterTasks(Runnable task) {
    if (last != null && !last.equals(task)) {
      return false;
    }
    last = task;
    return true;
  }

  @Override
  public boolean beforeSending(Runnable action) {
    boolean scheduled = settling && afterTasks(action);
    urgent |= scheduled;
    return scheduled;
  }

  /**
   * Runs code that settles messages, and then lets the journal write the settlements on this
   * thread. That is cheaper than waking the journal's thread, and stores them no later. The code
   * must send nothing to clients, and the caller must hold no lock.
   */
  public static void settle(Runnable settlements) {
    if (!(Thread.currentThread() instanceof LoopThread thread) || thread.settling) {
      settlements.run();
      return;
    }
    thread.settling = true;
    try {
      settlements.run();
      if (thread.urgent) {
        tasksDone();
      }
    } finally {
      thread.settling = false;
      thread.urgent = false;
    }
  }

  /** Called on this thread before the event loop waits for its sockets. */
  static void tasksDone() {
    if (Thread.currentThread() instanceof LoopThread thread) {
      Runnable task = thread.last;
      while (task != null) {
        thread.last = null;
        var ignored = thread.supervisor.attempt("event-loop", task);
        task = thread.last;
      }
    }
  }
}
