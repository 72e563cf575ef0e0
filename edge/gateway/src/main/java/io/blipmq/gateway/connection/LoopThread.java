package io.blipmq.gateway.connection;

import io.blipmq.core.port.EventLoopThread;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.FastThreadLocalThread;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;

/** The thread of an event loop. */
final class LoopThread extends FastThreadLocalThread implements EventLoopThread {
  private @Nullable Runnable last;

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

  /** Called on this thread before the event loop waits for its sockets. */
  static void tasksDone() {
    if (Thread.currentThread() instanceof LoopThread thread) {
      Runnable task = thread.last;
      while (task != null) {
        thread.last = null;
        task.run();
        task = thread.last;
      }
    }
  }
}
