package io.blipmq.spring;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** What the starter writes to the JDK's log, where it goes if the application has no other. */
final class CapturedLog extends Handler implements AutoCloseable {
  private final Logger logger = Logger.getLogger("io.blipmq.spring");
  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final Supplier<String> prefix;

  CapturedLog() {
    this(() -> "");
  }

  /** Starts each line with a text that is computed on the logging thread. */
  CapturedLog(Supplier<String> prefix) {
    this.prefix = prefix;
    logger.addHandler(this);
    logger.setUseParentHandlers(false);
  }

  List<String> lines() {
    return lines;
  }

  @Override
  public void publish(LogRecord line) {
    lines.add(
        prefix.get()
            + line.getMessage()
            + (line.getThrown() == null ? "" : " " + line.getThrown()));
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
    logger.setUseParentHandlers(true);
  }
}
