package io.blipmq.api.internal;

import java.util.Objects;

/** Reports exceptions from application callbacks that have no caller to catch them. */
public final class UncaughtExceptions {
  private UncaughtExceptions() {}

  /** Passes an exception to the thread's uncaught-exception handler, without ending the thread. */
  public static void report(Throwable thrown) {
    Thread thread = Thread.currentThread();
    try {
      thread.getUncaughtExceptionHandler().uncaughtException(thread, thrown);
    } catch (RuntimeException | Error ignored) {
      // The JVM ignores a handler's own failure too. Printing a broken exception causes one.
    }
  }

  /** Returns the text of an exception and its cause, even if their methods throw. */
  public static String describe(Throwable thrown) {
    try {
      Throwable cause = thrown.getCause();
      String text = Objects.requireNonNull(thrown.toString());
      return cause == null || text.contains(cause.toString())
          ? text
          : text + ", caused by " + cause;
    } catch (RuntimeException | Error e) {
      return thrown.getClass().getName() + ": (no printable text)";
    }
  }
}
