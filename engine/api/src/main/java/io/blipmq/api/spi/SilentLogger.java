package io.blipmq.api.spi;

import io.blipmq.api.internal.Printable;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The logger of a program without an SLF4J backend. It prints errors on standard error if the
 * system property {@code blipmq.printErrors} is true, as it is in tests and benchmarks. Stateless.
 */
record SilentLogger() implements Logger {
  @Override
  @SuppressWarnings("SystemOut") // the program has no logger
  public void error(String pattern, @Nullable Object... arguments) {
    if (Boolean.getBoolean("blipmq.printErrors")) {
      try {
        System.err.print(format(pattern, arguments));
      } catch (RuntimeException unprintable) {
        System.err.println(Instant.now() + " ERROR " + pattern);
      }
    }
  }

  private static String format(String pattern, @Nullable Object[] arguments) {
    var line = new StringBuilder();
    String[] parts = pattern.split("\\{}", -1);
    for (int i = 0; i < parts.length; i++) {
      line.append(parts[i]);
      if (i < parts.length - 1) {
        line.append(i < arguments.length ? arguments[i] : "{}");
      }
    }
    var text = new StringWriter();
    text.write(Instant.now() + " ERROR " + Printable.of(line.toString()) + "\n");
    if (arguments.length > 0 && arguments[arguments.length - 1] instanceof Throwable thrown) {
      thrown.printStackTrace(new PrintWriter(text));
    }
    return text.toString();
  }

  @Override
  public void warn(String pattern, @Nullable Object... arguments) {}

  @Override
  public void info(String pattern, @Nullable Object... arguments) {}

  @Override
  public void infoPairs(String event, Map<String, ?> pairs) {}

  @Override
  public boolean isInfoEnabled() {
    return false;
  }

  @Override
  public void debug(String pattern, @Nullable Object... arguments) {}
}
