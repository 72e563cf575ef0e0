package io.blipmq.journal;

import io.blipmq.api.spi.Logger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Keeps the errors and warnings that it is given. One thread. */
final class RecordingLogger implements Logger {
  private final List<String> lines = new ArrayList<>();

  List<String> lines() {
    return lines;
  }

  @Override
  public void error(String pattern, @Nullable Object... arguments) {
    lines.add(pattern.replace("{}", "%s").formatted(arguments));
  }

  @Override
  public void warn(String pattern, @Nullable Object... arguments) {
    error(pattern, arguments);
  }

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
