package io.blipmq.cli.messages;

import java.util.function.Consumer;

/**
 * Counts and reports the lines that {@code pub --keep-going} skips. Of consecutive lines with one
 * reason, it reports the first at once, and the rest together when the run ends. Any thread.
 */
final class SkippedLines {
  private final Consumer<String> warnings;
  private long count;
  private long reported;
  private long last;
  private String reason = "";

  SkippedLines(Consumer<String> warnings) {
    this.warnings = warnings;
  }

  synchronized void add(long line, String why) {
    count++;
    if (line != last + 1 || !why.equals(reason)) {
      endRunBefore(Long.MAX_VALUE);
      warn(line, line, why);
      reported = line;
      reason = why;
    }
    last = line;
  }

  /** Reports the rest of the current run, unless it may continue after this line. */
  synchronized void endRunBefore(long line) {
    if (reported < last && last < line) {
      warn(reported + 1, last, reason);
      reported = last;
    }
  }

  synchronized long count() {
    return count;
  }

  private void warn(long from, long to, String why) {
    warnings.accept(
        "skipped " + (from == to ? "line " + from : "lines " + from + " to " + to) + ": " + why);
  }
}
