package io.blipmq.api;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Parses and formats durations, sizes and times. The command line, the configuration and the HTTP
 * API all use these methods.
 *
 * <p>Parsing ignores case and spaces. Ambiguous text is rejected with an explanation. For example,
 * a number without a unit is rejected unless the name of the setting includes the unit, as {@code
 * ack_deadline_ms} does.
 */
public final class Units {
  private Units() {}

  /**
   * Parses a duration such as {@code 500ms}, {@code 1.5m}, {@code 5 min}, {@code 2 days}, {@code
   * 1h30m}, {@code PT30S}, {@code 01:30:00} or {@code 0}. A year is 365 days. Fractions of a
   * millisecond are dropped.
   *
   * @throws BlipException.InvalidRequest if the text is not a duration, has no unit, or uses months
   */
  public static Duration duration(String text) {
    return Duration.ofMillis(Quantities.millis(text, false));
  }

  /**
   * Parses a size such as {@code 100B}, {@code 64K}, {@code 1.5 MB}, {@code 2Gi}, {@code 1TiB} or
   * {@code 0}, and returns it in bytes. All units are powers of 1,024, however they are spelled.
   *
   * @throws BlipException.InvalidRequest if the text is not a size, or has no unit
   */
  public static long bytes(String text) {
    return Quantities.bytes(text, false);
  }

  /**
   * Parses a point in time. The accepted forms are ISO 8601 with a {@code T} or a space, a date
   * alone, the formats printed by {@code date}, HTTP and JavaScript, milliseconds since the epoch,
   * and seconds since the epoch written as {@code @1896080400}.
   *
   * <p>A local time that occurs twice resolves to the earlier instant. A local time that the clock
   * skips is moved forward by the length of the gap.
   *
   * @param zone the time zone to use if the text does not specify one
   * @throws BlipException.InvalidRequest if the text is not a time, or is a plain number that looks
   *     like seconds or a date
   */
  public static Instant time(String text, ZoneId zone) {
    return readTime(text, zone);
  }

  /** Like {@link #time(String, ZoneId)}, but rejects a time that does not specify its zone. */
  public static Instant time(String text) {
    return readTime(text, null);
  }

  private static Instant readTime(String text, @Nullable ZoneId zone) {
    return Times.parse(text, zone)
        .orElseThrow(
            () -> Quantities.refused(text, "is not a time; write for example " + Times.EXAMPLES));
  }

  /**
   * Converts text to a plain number in the unit that a setting's name ends with. For example,
   * {@code 30s} becomes {@code 30000} for {@code ack_deadline_ms}, and {@code 64M} becomes {@code
   * 67108864} for {@code max_bytes}. Text that cannot be converted is returned unchanged; {@link
   * #problem} gives the reason.
   */
  public static String inUnitOf(String name, String text) {
    try {
      return convert(name, text);
    } catch (BlipException.InvalidRequest e) {
      return text;
    }
  }

  /**
   * Returns why {@link #inUnitOf} cannot convert the text, and what to write instead. Returns empty
   * if the text can be converted, or if the name has no unit.
   */
  public static Optional<String> problem(String name, String text) {
    try {
      var ignored = convert(name, text);
      return Optional.empty();
    } catch (BlipException.InvalidRequest e) {
      return Optional.ofNullable(e.getMessage());
    }
  }

  private static String convert(String name, String text) {
    String lower = name.toLowerCase(Locale.ROOT).replace('-', '_');
    if (lower.endsWith("_ms")) {
      return Long.toString(Quantities.millis(text, true));
    }
    return lower.endsWith("_bytes") ? Long.toString(Quantities.bytes(text, true)) : text;
  }

  /** Formats a duration in the largest unit that gives a whole number, such as {@code 90s}. */
  public static String text(Duration duration) {
    long seconds = duration.getSeconds();
    if (duration.getNano() >= 1_000_000 && Math.abs(seconds) < Quantities.MAX_MILLIS / 1_000) {
      return duration.toMillis() + "ms";
    }
    if (seconds == 0 || seconds % 60 != 0) {
      return seconds + "s";
    }
    if (seconds % 3_600 != 0) {
      return seconds / 60 + "m";
    }
    return seconds % 86_400 != 0 ? seconds / 3_600 + "h" : seconds / 86_400 + "d";
  }

  /** Formats a size in the largest unit that gives a whole number, such as {@code 64M}. */
  public static String text(long bytes) {
    int unit = bytes == 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, 4);
    return (bytes >> (10 * unit)) + "BKMGT".substring(unit, unit + 1);
  }
}
