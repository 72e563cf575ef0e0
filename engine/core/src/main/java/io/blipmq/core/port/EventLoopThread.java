package io.blipmq.core.port;

import io.blipmq.api.internal.BrokerThread;

/**
 * A thread that runs short tasks one after another. When the tasks are done, the log may write
 * their appends on this thread, which saves waking the log's thread for a single append.
 */
public interface EventLoopThread extends BrokerThread {
  /**
   * Runs an action once, after the tasks that are due now, when the thread holds no lock. Call it
   * only on this thread.
   *
   * @return false if another action is already scheduled; this one then does not run
   */
  boolean afterTasks(Runnable last);

  /**
   * Like {@link #afterTasks}, but only if the action is certain to run before this thread sends its
   * next reply or delivery to any client.
   *
   * @return false if that is not certain; the action then does not run
   */
  default boolean beforeSending(Runnable action) {
    return false;
  }
}
