package io.blipmq.api;

import static io.blipmq.api.Quantities.refused;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.Month;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses points in time for {@link Units}. Stateless. */
final class Times {
  static final String EXAMPLES = "2030-01-31T09:00:00Z or 2030-01-31T10:00+01:00";

  private static final int MAX_CHARS = 100;
  private static final String CLOCK =
      "(?<h>\\d\\d?):(?<m>\\d\\d)(?::(?<s>\\d\\d)(?:[.,](?<f>\\d{1,9}))?)?(?: ?(?<half>[ap]m)\\b)?";
  private static final String BASIC_CLOCK =
      "(?<h>\\d\\d)(?<m>\\d\\d)(?:(?<s>\\d\\d)(?:[.,](?<f>\\d{1,9}))?)?(?<half>)";
  private static final String ZONE = "(?<zone>\\D.*)?";
  private static final String WEEKDAY = "(?:(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,? )?";

  private static final List<Pattern> FORMS =
      List.of(
          // ISO 8601 and RFC 3339, SQL, Python, Go, git, nginx, systemd
          form(
              WEEKDAY + "(?<y>\\d{4}|[-+]\\d{4,9})[-/.](?<mo>\\d\\d?)[-/.](?<d>\\d\\d?)",
              "(?:(?:[t_]|,? )" + CLOCK + ")?" + ZONE),
          form("(?<y>\\d{4})(?<mo>\\d\\d)(?<d>\\d\\d)t", BASIC_CLOCK + ZONE),
          // HTTP and mail, the date command in most locales, access logs
          form(
              WEEKDAY + "(?<d>\\d\\d?)[-/ ](?<mo>[a-z]{3,9})[-/ ](?<y>\\d{4})",
              "(?:(?::|,? )" + CLOCK + ")?" + ZONE),
          // JavaScript
          form(
              WEEKDAY + "(?<mo>[a-z]{3,9}) (?<d>\\d\\d?),? (?<y>\\d{4})",
              "(?:,? " + CLOCK + ")?" + ZONE),
          // the date command in the C locale, java.util.Date
          form(
              WEEKDAY + "(?<mo>[a-z]{3,9}) (?<d>\\d\\d?) ",
              CLOCK + "(?<zone> \\S+)? (?<y>\\d{4})"));

  /** An offset, and whatever programs print after it. A URL turns its plus into a space. */
  private static final Pattern OFFSET =
      Pattern.compile(
          "(?: ?(?:UTC|GMT)? ?([-+])| (?=\\d\\d:?\\d\\d))(\\d\\d?)(?::?(\\d\\d)(?::?(\\d\\d))?)?"
              + "(?:\\[.+]| \\(.+\\)| [-+\\w]+)?",
          Pattern.CASE_INSENSITIVE);

  private static final Pattern SECONDS =
      Pattern.compile("@(\\d{1,12}(?:\\.\\d{1,9})?)|(\\d{9,12}(?:\\.\\d{1,9})?) ?s");
  private static final String DAY = "(19[7-9]\\d|2[01]\\d\\d)(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])";

  private Times() {}

  private static Pattern form(String day, String rest) {
    return Pattern.compile(day + rest, Pattern.CASE_INSENSITIVE);
  }

  /**
   * Parses a time.
   *
   * @param local the zone for a time without one; null to refuse such a time
   * @return empty if the text has none of the known forms
   * @throws BlipException.InvalidRequest if it is ambiguous, or names a time that does not exist
   */
  static Optional<Instant> parse(String text, @Nullable ZoneId local) {
    String tidy = text.length() > MAX_CHARS ? "" : Quantities.tidy(text);
    Matcher seconds = SECONDS.matcher(tidy);
    if (seconds.matches()) {
      BigDecimal number = new BigDecimal(seconds.group(seconds.group(1) == null ? 2 : 1));
      int nanos = number.remainder(BigDecimal.ONE).movePointRight(9).intValue();
      return Optional.of(Instant.ofEpochSecond(number.longValue(), nanos));
    }
    if (tidy.matches("\\d+(\\.\\d+)?")) {
      return millis(text, tidy);
    }
    for (Pattern form : FORMS) {
      Matcher parts = form.matcher(tidy);
      if (parts.matches()) {
        return Optional.of(instant(text, parts, local));
      }
    }
    if (tidy.matches("\\d\\d?[-/.]\\d\\d?[-/.]\\d\\d(\\d\\d)?(\\D.*)?")) {
      throw refused(
          text, "does not say which number is the month; write the year first, as in 2030-01-31");
    }
    return Optional.empty();
  }

  /** Reads milliseconds since 1970, unless the number was probably meant as something else. */
  private static Optional<Instant> millis(String text, String number) {
    if (number.matches(DAY + "(([01]\\d|2[0-3])([0-5]\\d){0,2})?|20[2-9]\\d(0[1-9]|1[0-2])?")) {
      throw refused(
          text,
          "looks like a date, but a number is milliseconds since 1970; write the date with"
              + " dashes, as in 2030-01-31T09:00");
    }
    if (number.matches("[1-9]\\d{8,9}(\\.\\d+)?")) {
      throw refused(
          text,
          "looks like seconds since 1970, but a number is milliseconds; write @"
              + number
              + " for seconds");
    }
    if (number.matches("[1-3](\\d{15}|\\d{18})")) {
      throw refused(
          text,
          "looks like %s since 1970; write milliseconds: %s"
              .formatted(
                  number.length() == 16 ? "microseconds" : "nanoseconds", number.substring(0, 13)));
    }
    try {
      return Optional.of(Instant.ofEpochMilli(Long.parseLong(number)));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static Instant instant(String text, Matcher parts, @Nullable ZoneId local) {
    try {
      LocalDate day = LocalDate.of(number(parts, "y"), month(parts), number(parts, "d"));
      LocalDateTime time = day.atTime(clock(parts));
      String zone = parts.group("zone");
      // After a day alone, digits are more likely a mistyped time of day than an offset.
      if (zone != null && parts.group("h") == null && zone.matches("[- ]\\d.*")) {
        throw refused(text, "is not a time; write for example " + EXAMPLES);
      }
      if (zone != null) {
        return inZone(text, time, zone, local);
      }
      if (local == null) {
        throw refused(text, "has no time zone; add Z for UTC, or an offset such as +01:00");
      }
      return time.atZone(local).toInstant();
    } catch (DateTimeException e) {
      throw refused(text, "is not a valid time: " + e.getMessage());
    }
  }

  private static int month(Matcher parts) {
    String name = parts.group("mo").toUpperCase(Locale.ROOT);
    if (Character.isDigit(name.charAt(0))) {
      return Integer.parseInt(name);
    }
    for (Month month : Month.values()) {
      if (month.name().startsWith(name)) {
        return month.getValue();
      }
    }
    throw new DateTimeException(parts.group("mo") + " is not an English month name");
  }

  private static LocalTime clock(Matcher parts) {
    int hour = number(parts, "h");
    String half = parts.group("half");
    if (half != null && !half.isEmpty()) {
      if (hour < 1 || hour > 12) {
        throw new DateTimeException("an hour with " + half + " is 1 to 12");
      }
      hour = hour % 12 + (half.equalsIgnoreCase("pm") ? 12 : 0);
    }
    String fraction = parts.group("f");
    int nanos = fraction == null ? 0 : Integer.parseInt((fraction + "00000000").substring(0, 9));
    return LocalTime.of(hour, number(parts, "m"), number(parts, "s"), nanos);
  }

  private static Instant inZone(
      String text, LocalDateTime time, String zone, @Nullable ZoneId local) {
    String name = zone.strip();
    if (name.matches("(?i)(Z|UTC?|GMT)(\\[.+])?")) {
      return time.toInstant(ZoneOffset.UTC);
    }
    Matcher offset = OFFSET.matcher(zone);
    if (offset.matches()) {
      int sign = "-".equals(offset.group(1)) ? -1 : 1;
      return time.toInstant(
          ZoneOffset.ofHoursMinutesSeconds(
              sign * number(offset.group(2)),
              sign * number(offset.group(3)),
              sign * number(offset.group(4))));
    }
    if (name.matches("\\[?\\p{Alpha}+/.*")) {
      return time.atZone(ZoneId.of(name.replaceAll("^\\[|]$", ""))).toInstant();
    }
    if (!name.matches("\\p{Alpha}{3,5}")) {
      throw refused(text, "is not a time; write for example " + EXAMPLES);
    }
    // Several zones share abbreviations such as CST and IST, so only the local one is known.
    if (local != null) {
      ZonedDateTime here = time.atZone(local);
      for (ZonedDateTime one : List.of(here, here.withLaterOffsetAtOverlap())) {
        if (DateTimeFormatter.ofPattern("z", Locale.US).format(one).equalsIgnoreCase(name)) {
          return one.toInstant();
        }
      }
    }
    throw refused(
        text,
        "has the abbreviation "
            + name
            + ", which does not identify a time zone; write an offset such as +01:00, or a zone"
            + " such as Europe/Berlin");
  }

  private static int number(Matcher parts, String group) {
    return number(parts.group(group));
  }

  private static int number(@Nullable String digits) {
    return digits == null ? 0 : Integer.parseInt(digits);
  }
}
