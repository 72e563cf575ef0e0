package io.blipmq.style;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Finds the comments {@code // style: <reason>} in a file, each of which lets one declaration
 * exceed a limit.
 */
final class Excuses {
  /** How many lines above a declaration its reason may be. */
  private static final int LINES_ABOVE = 3;

  private static final Pattern EXCUSE = Pattern.compile("// style: \\S.{9,}");

  private final List<String> lines;

  Excuses(List<String> lines) {
    this.lines = lines;
  }

  /** Whether there is a reason on {@code line} or just above it; lines are counted from 1. */
  boolean at(long line) {
    return between(line - LINES_ABOVE, line);
  }

  /** Whether there is a reason on {@code line} or anywhere above it. */
  boolean upTo(long line) {
    return between(1, line);
  }

  private boolean between(long first, long last) {
    int from = (int) Math.max(0, first - 1);
    int to = (int) Math.min(lines.size(), last);
    return lines.subList(from, to).stream().anyMatch(line -> EXCUSE.matcher(line).find());
  }
}
