package io.blipmq.api;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.time.Duration;
import java.time.format.DateTimeParseException;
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

  /** A number, and its unit if it has one. Helm writes large numbers with an exponent. */
  private static final Pattern QUANTITY =
      Pattern.compile(
          "((?:\\d+(?:_\\d+)*+(?:\\.\\d+)?|\\.\\d+)(?:[eE][-+]?\\d{1,2})?) ?(\\p{L}*)(?: (?=.))?");

  private static final Pattern CLOCK = Pattern.compile("(\\d+):([0-5]\\d):([0-5]\\d(?:\\.\\d+)?)");
  private static final Pattern SPACE = Pattern.compile("[\\s\\h]+");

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

  /** Trims a text, and collapses each run of white space. A very long text becomes empty. */
  static String tidy(String text) {
    return text.length() > MAX_CHARS ? "" : SPACE.matcher(text).replaceAll(" ").strip();
  }

  /**
   * Parses a duration to milliseconds.
   *
   * @param bare whether a number without a unit is accepted, as milliseconds
   */
  static long millis(String text, boolean bare) {
    String tidy = CLOCK.matcher(tidy(text)).replaceFirst("PT$1H$2M$3S");
    Matcher first = QUANTITY.matcher(tidy);
    BigDecimal millis;
    if (first.matches() && first.group(2).isEmpty()) {
      millis = bare(text, first, bare, tidy + "ms or " + tidy + "s");
    } else {
      millis = tidy.regionMatches(true, 0, "P", 0, 1) ? iso(text, tidy) : sum(text, tidy);
    }
    return bare
        ? whole(text, millis, Long.MAX_VALUE, "1ms", Long.MAX_VALUE + "ms")
        : whole(text, millis, MAX_MILLIS, "1ms", "292 years");
  }

  private static BigDecimal iso(String text, String tidy) {
    try {
      Duration duration = Duration.parse(tidy);
      if (!duration.isNegative()) {
        return BigDecimal.valueOf(duration.getSeconds(), -3)
            .add(BigDecimal.valueOf(duration.getNano(), 6));
      }
    } catch (DateTimeParseException e) {
      // Refused below.
    }
    throw notADuration(text);
  }

  /** Adds up the parts of a duration, whose units must be in descending order. */
  private static BigDecimal sum(String text, String tidy) {
    BigDecimal sum = BigDecimal.ZERO;
    BigDecimal larger = BigDecimal.valueOf(Long.MAX_VALUE);
    Matcher part = QUANTITY.matcher(tidy);
    do {
      BigDecimal unit = part.lookingAt() ? MILLIS.get(unit(part)) : null;
      if (unit == null || unit.compareTo(larger) >= 0) {
        throw notADuration(text);
      }
      // Next to hours or seconds, as in 1H30M, it can only be minutes.
      if (part.group(2).equals("M") && !tidy.matches("(?i).*\\d ?[hs].*")) {
        String number = part.group(1);
        throw refused(text, "could be minutes or months; write " + number + "m, or days as 30d");
      }
      sum = sum.add(number(part).multiply(unit));
      larger = unit;
    } while (part.region(part.end(), tidy.length()).regionStart() < tidy.length());
    return sum;
  }

  private static BlipException.InvalidRequest notADuration(String text) {
    return refused(text, "is not a duration; write for example 500ms, 30s, 5m, 12h or 7d");
  }

  /**
   * Parses a size to bytes.
   *
   * @param bare whether a number without a unit is accepted, as bytes
   */
  static long bytes(String text, boolean bare) {
    Matcher size = QUANTITY.matcher(tidy(text));
    BigDecimal unit = size.matches() ? BYTES.get(unit(size)) : null;
    if (unit == null && !(size.matches() && unit(size).isEmpty())) {
      throw refused(text, "is not a size; write for example 100B, 64K, 512M, 2G or 1T");
    }
    BigDecimal bytes =
        unit == null ? bare(text, size, bare, size.group(1) + "B") : number(size).multiply(unit);
    return whole(text, bytes, Long.MAX_VALUE, "1B", "8388607T");
  }

  private static BigDecimal bare(String text, Matcher quantity, boolean allowed, String withUnit) {
    BigDecimal number = number(quantity);
    // 1.5 is not meant as milliseconds or bytes, and 1.500 may be meant as 1500.
    boolean whole = number.stripTrailingZeros().scale() <= 0 && number.scale() != 3;
    if (number.signum() != 0 && !(allowed && whole)) {
      throw refused(text, "has no unit; write " + withUnit);
    }
    return number;
  }

  private static BigDecimal number(Matcher quantity) {
    return new BigDecimal(quantity.group(1).replace("_", ""));
  }

  private static String unit(Matcher quantity) {
    return quantity.group(2).toLowerCase(Locale.ROOT);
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
