package io.blipmq.api;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Durations, sizes and times as people and programs write them. The command line, the configuration
 * and HTTP all read them here. Case and spaces do not matter. Text that could mean two things is
 * refused with the cause: a number without a unit, for example, unless the name of the setting has
 * the unit, as {@code ack_deadline_ms} has. Stateless.
 */
public final class Units {
  private Units() {}

  /**
   * Reads a duration such as {@code 500ms}, {@code 1.5m}, {@code 5 min}, {@code 2 days}, {@code
   * 1h30m}, {@code PT30S}, {@code 01:30:00} or {@code 0}. A year has 365 days. Fractions of a
   * millisecond are dropped.
   *
   * @throws BlipException.InvalidRequest if it is something else, has no unit, or has months
   */
  public static Duration duration(String text) {
    return Duration.ofMillis(Quantities.millis(text, false));
  }

  /**
   * Reads a number of bytes such as {@code 100B}, {@code 64K}, {@code 1.5 MB}, {@code 2Gi}, {@code
   * 1TiB} or {@code 0}. Each unit is 1,024 times the one before it, however it is spelled.
   *
   * @throws BlipException.InvalidRequest if it is something else, or has no unit
   */
  public static long bytes(String text) {
    return Quantities.bytes(text, false);
  }

  /**
   * Reads a point in time: ISO 8601 with a {@code T} or a space, a day, what {@code date}, HTTP and
   * JavaScript print, milliseconds since 1970, or seconds since 1970 as {@code @1896080400}. A
   * local time that occurs twice is the first of the two; one that the clock skips is moved forward
   * by the length of the gap.
   *
   * @param zone the zone of a time that names none
   * @throws BlipException.InvalidRequest if it is something else, or a number that looks like
   *     seconds or a date
   */
  public static Instant time(String text, ZoneId zone) {
    return readTime(text, zone);
  }

  /**
   * Reads a point in time as {@link #time(String, ZoneId)} does, but refuses one without a zone.
   */
  public static Instant time(String text) {
    return readTime(text, null);
  }

  private static Instant readTime(String text, @Nullable ZoneId zone) {
    return Times.parse(text, zone)
        .orElseThrow(
            () -> Quantities.refused(text, "is no time; write for example " + Times.EXAMPLES));
  }

  /**
   * The text as a plain number in the unit that the setting's name has: {@code 30s} is {@code
   * 30000} for {@code ack_deadline_ms}, {@code 64M} is {@code 67108864} for {@code max_bytes}.
   * Everything else stays as it is; {@link #problem} says why.
   */
  public static String inUnitOf(String name, String text) {
    try {
      return convert(name, text);
    } catch (BlipException.InvalidRequest e) {
      return text;
    }
  }

  /**
   * Says why {@link #inUnitOf} cannot read the text, and what to write instead. Empty if it can, or
   * if the name has no unit.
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

  /** The duration in the largest unit that gives a whole number, such as {@code 90s}. */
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

  /** The size in the largest unit that gives a whole number, such as {@code 64M}. */
  public static String text(long bytes) {
    int unit = bytes == 0 ? 0 : Math.min(Long.numberOfTrailingZeros(bytes) / 10, 4);
    return (bytes >> (10 * unit)) + "BKMGT".substring(unit, unit + 1);
  }
}
