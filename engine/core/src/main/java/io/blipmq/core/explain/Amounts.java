package io.blipmq.core.explain;

import io.blipmq.api.internal.Plural;
import java.time.Duration;
import java.util.Locale;

/** Formats amounts for sentences: {@code 12,430 messages}, {@code 14 minutes}, {@code 1.5G}. */
public final class Amounts {
  private static final String UNITS = "BKMGTPE";

  private Amounts() {}

  /** Returns a number with its noun: {@code 1 message}, {@code 2 messages}. */
  public static String count(long number, String thing) {
    return Plural.of(number, thing);
  }

  /** {@code 1st}, {@code 2nd}, {@code 3rd}, {@code 11th}. */
  public static String ordinal(int number) {
    boolean teen = number / 10 % 10 == 1;
    String ending =
        switch (teen ? 0 : number % 10) {
          case 1 -> "st";
          case 2 -> "nd";
          case 3 -> "rd";
          default -> "th";
        };
    return number + ending;
  }

  /** A duration in its largest unit. */
  public static String duration(Duration duration) {
    long seconds = duration.toSeconds();
    if (seconds < 60) {
      return count(seconds, "second");
    }
    if (seconds < 3_600) {
      return count(seconds / 60, "minute");
    }
    return seconds < 2 * 86_400 ? count(seconds / 3_600, "hour") : count(seconds / 86_400, "day");
  }

  /** Returns a size with a binary unit, such as {@code 1.5G}. */
  public static String bytes(long bytes) {
    double value = bytes;
    int unit = 0;
    while (value >= 1_000 && unit < UNITS.length() - 1) {
      value /= 1 << 10;
      unit++;
    }
    String form = unit > 0 && value < 10 ? "%.1f%c" : "%.0f%c";
    return String.format(Locale.ROOT, form, value, UNITS.charAt(unit));
  }
}
