package io.blipmq.api.spi;

import io.blipmq.api.internal.Printable;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;
import org.slf4j.spi.LoggingEventBuilder;

/** Logs to SLF4J 1.7 or 2, and keeps its exceptions from the caller. Fails to load without it. */
record Slf4jLogger(org.slf4j.Logger target) implements Logger {
  /** SLF4J 1.7 has no key-value pairs. */
  private static final boolean HAS_PAIRS =
      Stream.of(org.slf4j.Logger.class.getMethods())
          .anyMatch(each -> each.getName().equals("atInfo"));

  static Logger of(Class<?> type) {
    org.slf4j.Logger target = LoggerFactory.getLogger(type);
    return target instanceof NOPLogger ? new SilentLogger() : new Slf4jLogger(target);
  }

  @Override
  public void error(String pattern, @Nullable Object... arguments) {
    guard(() -> target.error(pattern, arguments));
  }

  @Override
  public void warn(String pattern, @Nullable Object... arguments) {
    guard(() -> target.warn(pattern, arguments));
  }

  @Override
  public void info(String pattern, @Nullable Object... arguments) {
    guard(() -> target.info(pattern, arguments));
  }

  @Override
  public void infoPairs(String event, Map<String, ?> pairs) {
    guard(() -> {
      if (HAS_PAIRS) {
        logPairs(event, pairs);
      } else if (target.isInfoEnabled()) {
        var line = new StringBuilder(event);
        pairs.forEach((key, value) ->
            line.append(' ')
                .append(key)
                .append('=')
                .append(Printable.value(String.valueOf(value))));
        target.info("{}", line);
      }
    });
  }

  private void logPairs(String event, Map<String, ?> pairs) {
    LoggingEventBuilder line = target.atInfo();
    for (Map.Entry<String, ?> pair : pairs.entrySet()) {
      line = line.addKeyValue(pair.getKey(), pair.getValue());
    }
    line.log(event);
  }

  @Override
  public boolean isInfoEnabled() {
    try {
      return target.isInfoEnabled();
    } catch (RuntimeException | LinkageError brokenBackend) {
      return false;
    }
  }

  @Override
  public void debug(String pattern, @Nullable Object... arguments) {
    guard(() -> target.debug(pattern, arguments));
  }

  private static void guard(Runnable statement) {
    try {
      statement.run();
    } catch (RuntimeException | LinkageError brokenBackend) {
      // The caller may be halfway through a change, which matters more than the line.
    }
  }
}
