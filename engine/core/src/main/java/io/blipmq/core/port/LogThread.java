package io.blipmq.core.port;

/**
 * The thread that answers a log's appends. It must not wait for an answer, which it would bring.
 */
public final class LogThread extends Thread {
  /** A daemon thread, not started. */
  public LogThread(String name, Runnable body) {
    super(body, name);
    setDaemon(true);
  }

  /**
   * Refuses to let such a thread, or an event loop, wait for itself.
   *
   * @throws IllegalStateException if this is one
   */
  public static void checkMayWait() {
    if (Thread.currentThread() instanceof LogThread
        || Thread.currentThread() instanceof EventLoopThread) {
      throw new IllegalStateException(
          "a callback must not wait: it runs on the thread that delivers the response;"
              + " use the asynchronous method, or another thread");
    }
  }
}
