package io.blipmq.core.port;

import io.blipmq.api.internal.BrokerThread;
import io.blipmq.api.internal.RefusedWaits;

/**
 * The thread that confirms a log's appends. It must never wait for a confirmation, because it would
 * be waiting for itself.
 */
// style: only marks the thread; its body comes from Supervisor
public final class LogThread extends Thread implements BrokerThread {
  /** Creates a daemon thread, without starting it. */
  public LogThread(String name, Runnable body) {
    super(body, name);
    setDaemon(true);
  }

  /** Returns false on a log thread or an event loop. */
  public static boolean mayWait() {
    Thread current = Thread.currentThread();
    return !(current instanceof LogThread || current instanceof EventLoopThread);
  }

  /**
   * Keeps a log thread or an event loop from waiting for itself.
   *
   * @throws IllegalStateException if the current thread is either
   */
  public static void checkMayWait() {
    if (!mayWait()) {
      throw RefusedWaits.refusal();
    }
  }
}
