package io.blipmq.api;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses durations and sizes for {@link Units}. Stateless. */
final class Quantities {
  /** The longest duration that can also be counted in nanoseconds: 292 years. */
  static final long MAX_MILLIS = Long.MAX_VALUE / 1_000_000;

  private static final int MAX_CHARS = 100;
  private static final String NUMBER = "(?:\\d(?:[\\d_,.']*\\d)?|\\.\\d+)(?:[eE][-+]?\\d{1,2})?";
  private static final Pattern BARE = Pattern.compile(NUMBER);
  private static final Pattern WHOLE_MILLIS = Pattern.compile("\\d{1,12}ms");
  private static final Pattern SIZE = Pattern.compile("(" + NUMBER + ") ?(\\p{L}+)");

  /** One part of a duration, with what separates it from the next. */
  private static final Pattern PART =
      Pattern.compile("(" + NUMBER + ") ?(\\p{L}+)(?:(?:,? and |, | )(?=.))?");

  private static final Pattern ISO =
      Pattern.compile(
          "P(?=.)(?:(N)Y)?(?:(N)M)?(?:(N)W)?(?:(N)D)?(?:T(?=.)(?:(N)H)?(?:(N)M)?(?:(N)S)?)?"
              .replace("N", "\\d+(?:[.,]\\d+)?"),
          Pattern.CASE_INSENSITIVE);
  private static final String[] ISO_UNITS = {"y", "months", "w", "d", "h", "m", "s"};

  /** The clock format of .NET and Python. Python puts the days before it, as a separate part. */
  private static final Pattern CLOCK =
      Pattern.compile("(?:(\\d+)\\.|(.+ ))?(\\d+):([0-5]\\d):([0-5]\\d(?:\\.\\d+)?)");

  private static final Map<String, BigDecimal> MILLIS =
      units(
          "0.000001 ns nsec nanos nanosecond nanoseconds",
          "0.001 us \u00b5s \u03bcs usec micros microsecond microseconds",
          "1 ms msec msecs millis millisecond milliseconds",
          "1000 s sec secs second seconds",
          "60000 m min mins minute minutes",
          "3600000 h hr hrs hour hours",
          "86400000 d day days",
          "604800000 w wk wks week weeks",
          "31536000000 y yr yrs year years");
  private static final Map<String, BigDecimal> BYTES =
      units(
          "1 b byte bytes",
          (1L << 10) + " k kb ki kib kbyte kbytes kilobyte kilobytes kibibyte kibibytes",
          (1L << 20) + " m mb mi mib mbyte mbytes megabyte megabytes mebibyte mebibytes",
          (1L << 30) + " g gb gi gib gbyte gbytes gigabyte gigabytes gibibyte gibibytes",
          (1L << 40) + " t tb ti tib tbyte tbytes terabyte terabytes tebibyte tebibytes");

  private Quantities() {}

  /** Each row is a factor and the names of its unit. */
  private static Map<String, BigDecimal> units(String... rows) {
    Map<String, BigDecimal> units = new HashMap<>();
    for (String row : rows) {
      String[] words = row.split(" ", -1);
      for (int i = 1; i < words.length; i++) {
        units.put(words[i], new BigDecimal(words[0]));
      }
    }
    return Map.copyOf(units);
  }

  /** Trims a text, and collapses each run of white space to one space. */
  static String tidy(String text) {
    return text.replaceAll("[\\s\\h]+", " ").strip();
  }

  /**
   * Parses a duration to milliseconds.
   *
   * @param bare whether a number without a unit is accepted, as milliseconds
   */
  static long millis(String text, boolean bare) {
    // Workers send this form with each request, and the general rules compile several patterns.
    if (WHOLE_MILLIS.matcher(text).matches()) {
      return Long.parseLong(text, 0, text.length() - "ms".length(), 10);
    }
    String tidy = text.length() > MAX_CHARS ? "" : tidy(text);
    BigDecimal millis =
        BARE.matcher(tidy).matches()
            ? bare(text, bare, tidy + "ms or " + tidy + "s")
            : sum(text, parts(text, tidy));
    return bare
        ? whole(text, millis, Long.MAX_VALUE, "1ms", Long.MAX_VALUE + "ms")
        : whole(text, millis, MAX_MILLIS, "1ms", "292 years");
  }

  /** Rewrites the ISO 8601 and clock formats as numbers with units. */
  private static String parts(String text, String tidy) {
    Matcher iso = ISO.matcher(tidy);
    if (iso.matches()) {
      StringBuilder parts = new StringBuilder();
      for (int i = 0; i < ISO_UNITS.length; i++) {
        String number = iso.group(i + 1);
        if (number != null && !number.equals("0")) {
          parts.append(number.replace(',', '.')).append(ISO_UNITS[i]);
        }
      }
      return parts.isEmpty() ? "0s" : parts.toString();
    }
    Matcher clock = CLOCK.matcher(tidy);
    if (clock.matches()) {
      return clock.replaceFirst(clock.group(1) == null ? "$2$3h$4m$5s" : "$1d$3h$4m$5s");
    }
    if (tidy.matches("\\d+:\\d\\d")) {
      String both = tidy.replace(':', 'h') + "m or " + tidy.replace(':', 'm') + "s";
      throw refused(text, "could be hours or minutes; write " + both);
    }
    return tidy;
  }

  /** Adds up the parts, whose units must be in descending order. */
  private static BigDecimal sum(String text, String parts) {
    BigDecimal sum = BigDecimal.ZERO;
    BigDecimal larger = BigDecimal.valueOf(Long.MAX_VALUE);
    Matcher part = PART.matcher(parts);
    int at = 0;
    while (part.region(at, parts.length()).lookingAt()) {
      String name = part.group(2).toLowerCase(Locale.ROOT);
      if (name.matches("mos?|mons?|months?")) {
        throw refused(text, "has months, whose length varies; write days, for example 30d");
      }
      // Next to hours or seconds, as in 1H30M, it can only be minutes.
      if (part.group(2).equals("M") && !parts.matches("(?i).*\\d ?[hs].*")) {
        String number = part.group(1);
        throw refused(text, "could be minutes or months; write " + number + "m, or days as 30d");
      }
      BigDecimal unit = MILLIS.get(name);
      if (unit == null || unit.compareTo(larger) >= 0) {
        break;
      }
      sum = sum.add(number(text, part.group(1)).multiply(unit));
      larger = unit;
      at = part.end();
    }
    if (at > 0 && BARE.matcher(parts.substring(at)).matches()) {
      throw refused(text, "has no unit after " + parts.substring(at) + "; write for example 1h30m");
    }
    if (at == 0 || at < parts.length()) {
      throw refused(text, "is not a duration; write for example 500ms, 30s, 5m, 12h or 7d");
    }
    return sum;
  }

  /**
   * Parses a size to bytes.
   *
   * @param bare whether a number without a unit is accepted, as bytes
   */
  static long bytes(String text, boolean bare) {
    String tidy = text.length() > MAX_CHARS ? "" : tidy(text);
    if (BARE.matcher(tidy).matches()) {
      return whole(text, bare(text, bare, tidy + "B"), Long.MAX_VALUE, "1B", "8388607T");
    }
    Matcher size = SIZE.matcher(tidy);
    String name = size.matches() ? size.group(2).toLowerCase(Locale.ROOT) : "";
    BigDecimal unit = BYTES.get(name);
    if (unit == null) {
      throw refused(
          text,
          name.matches(".*bits?")
              ? "counts bits; write bytes, for example 64K, 512M or 2G"
              : "is not a size; write for example 100B, 64K, 512M, 2G or 1T");
    }
    BigDecimal bytes = number(text, size.group(1)).multiply(unit);
    return whole(text, bytes, Long.MAX_VALUE, "1B", "8388607T");
  }

  private static BigDecimal bare(String text, boolean allowed, String withUnit) {
    BigDecimal number = number(text, tidy(text));
    // 1.5 is not meant as milliseconds or bytes, and 1.500 may be meant as 1500.
    boolean whole = number.stripTrailingZeros().scale() <= 0 && !text.matches(".*\\.\\d{3}\\s*");
    if (number.signum() != 0 && !(allowed && whole)) {
      throw refused(text, "has no unit; write " + withUnit);
    }
    return number;
  }

  /** Reads a number with a decimal point or comma, and with separators between its thousands. */
  private static BigDecimal number(String text, String number) {
    String plain = number.replace("_", "");
    if (plain.matches("[1-9]\\d{0,2},\\d{3}")) {
      throw refused(
          text,
          "has a comma that could separate thousands or decimals; write %s or %s"
              .formatted(plain.replace(",", ""), plain.replace(',', '.')));
    }
    if (plain.matches("\\d+,\\d+|\\d{1,3}(\\.\\d{3})+,\\d+|\\d{1,3}(\\.\\d{3}){2,}")) {
      plain = plain.replace(".", "").replace(',', '.');
    } else if (plain.matches("\\d{1,3}([,']\\d{3})+(\\.\\d+)?")) {
      plain = plain.replaceAll("[,']", "");
    }
    try {
      return new BigDecimal(plain);
    } catch (NumberFormatException e) {
      throw refused(text, "has no valid number; write for example 1500 or 1.5");
    }
  }

  private static long whole(String text, BigDecimal value, long max, String least, String most) {
    // 0 often means "no limit", so a tiny value must not be rounded to it.
    if (value.signum() > 0 && value.compareTo(BigDecimal.ONE) < 0) {
      throw refused(text, "is too small; write 0, or at least " + least);
    }
    if (value.compareTo(BigDecimal.valueOf(max)) > 0) {
      throw refused(text, "is too large; write at most " + most);
    }
    return value.setScale(0, RoundingMode.DOWN).longValue();
  }

  /** Returns the error for a text, which it truncates if it is long. */
  static BlipException.InvalidRequest refused(String text, String why) {
    String shown = text.length() > MAX_CHARS ? text.substring(0, MAX_CHARS) + "..." : text;
    return new BlipException.InvalidRequest("'" + shown + "' " + why);
  }
}
