package io.blipmq.api;

/** Reports exceptions from application callbacks that have no caller to catch them. */
final class UncaughtExceptions {
  private UncaughtExceptions() {}

  /** Passes an exception to the thread's uncaught-exception handler, without ending the thread. */
  static void report(Throwable thrown) {
    Thread thread = Thread.currentThread();
    thread.getUncaughtExceptionHandler().uncaughtException(thread, thrown);
  }
}
