package io.blipmq.server.metrics;

import io.blipmq.core.explain.Check;
import io.blipmq.core.explain.Finding;
import io.blipmq.core.explain.Severity;
import java.util.function.Consumer;

/**
 * Reports stalls and failed threads. They are warnings, so they change no exit code. Any thread.
 */
record StallCheck(Watchdog watchdog, FailedThreads threads) implements Check {
  @Override
  public String name() {
    return "stalls";
  }

  @Override
  public void run(Consumer<Finding> found) {
    watchdog.stalls().forEach((part, seconds) -> found.accept(finding(part.reason(seconds))));
    threads.finding().ifPresent(found);
  }

  /** Builds a finding from a reason of the form {@code problem; remedy}. */
  private static Finding finding(String reason) {
    String[] parts = reason.split("; ", 2);
    return new Finding(
        "stalled",
        Severity.WARNING,
        "A part of the broker is stalled",
        sentence(parts[0]),
        sentence(parts[1]));
  }

  private static String sentence(String text) {
    return Character.toUpperCase(text.charAt(0)) + text.substring(1) + ".";
  }
}
