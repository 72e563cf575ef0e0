package io.blipmq.cli.admin;

import io.blipmq.cli.command.TextTable;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Formats statistics, one on each line. A pipe gets every figure as an exact number, under its name
 * in JSON. A terminal gets units, and no rows of zeros. Stateless.
 */
final class FigureLines {
  /** The figures that are of interest even when they are zero. */
  private static final Set<String> ALWAYS =
      Set.of("topics", "depth", "published", "delivered", "subscriptions", "consumers", "lag");

  private FigureLines() {}

  static String of(Map<String, Long> figures, String indent, boolean terminal) {
    var text = new StringBuilder();
    figures.forEach((name, value) -> {
      if (!terminal) {
        text.append(line(indent + name, number(value)));
      } else if (value != 0 || ALWAYS.contains(name)) {
        text.append(readable(indent, name, value));
      }
    });
    return text.toString();
  }

  private static String readable(String indent, String name, long value) {
    if (name.endsWith("bytes")) {
      String size = value < 1_000 ? value + "B" : TextTable.bytes(value);
      return line(indent + name.replace("_bytes", ""), size);
    }
    if (name.endsWith("_ms")) {
      return line(indent + name.replace("_ms", ""), TextTable.age(Duration.ofMillis(value)));
    }
    String label = name.equals("depth") ? "messages" : name.replace("_per_second", "/s");
    return line(indent + label, number(value));
  }

  private static String line(String label, String value) {
    return String.format("%-20s%16s%n", label.replace('_', ' '), value);
  }

  static String number(long number) {
    return String.format(Locale.ROOT, "%,d", number);
  }
}
