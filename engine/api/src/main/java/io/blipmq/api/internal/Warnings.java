package io.blipmq.api.internal;

import java.time.Instant;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/** Warnings that a program must see even if it has no logger. Any thread. */
public final class Warnings {
  private Warnings() {}

  /** Logs a warning through SLF4J, or prints it on standard error if no backend would get it. */
  @SuppressWarnings("SystemOut") // the program has no logger
  public static void warn(Class<?> source, String line) {
    if (!tryLog(source, line, null)) {
      System.err.println("blipmq: " + line);
    }
  }

  /** Like {@link #warn}, for an error with its cause. */
  @SuppressWarnings("SystemOut") // the program has no logger
  static void error(Class<?> source, String line, Throwable cause) {
    if (!tryLog(source, line, cause)) {
      System.err.println(Instant.now() + " ERROR " + line);
      cause.printStackTrace(System.err);
    }
  }

  private static boolean tryLog(Class<?> source, String line, @Nullable Throwable cause) {
    try {
      return Slf4j.tryLog(source, line, cause);
    } catch (LinkageError | RuntimeException missingOrBroken) {
      return false;
    }
  }

  /** Needs SLF4J; without it, calling this class fails. */
  private static final class Slf4j {
    private Slf4j() {}

    static boolean tryLog(Class<?> source, String line, @Nullable Throwable cause) {
      Logger logger = LoggerFactory.getLogger(source);
      if (cause == null) {
        logger.warn("{}", line);
      } else {
        logger.error(line, cause);
      }
      return !(logger instanceof NOPLogger);
    }
  }
}
