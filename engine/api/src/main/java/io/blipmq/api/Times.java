package io.blipmq.api;

import static io.blipmq.api.Quantities.refused;

import java.text.ParsePosition;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.format.SignStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses points in time for {@link Units}. Stateless. */
final class Times {
  static final String EXAMPLES = "2030-01-31T09:00:00Z or 2030-01-31T10:00+01:00";

  private static final String CLOCK = "[hh:mm:ss a][HH:mm:ss]";

  /** The forms of a local time, which a zone may follow. */
  private static final List<DateTimeFormatter> FORMS =
      Stream.of(
              // ISO 8601 and SQL
              form("")
                  .append(DateTimeFormatter.ISO_LOCAL_DATE)
                  .optionalStart()
                  .appendPattern("['T'][ ]")
                  .appendValue(ChronoField.HOUR_OF_DAY, 1, 2, SignStyle.NOT_NEGATIVE)
                  .appendPattern(":mm[:ss")
                  .appendFraction(ChronoField.NANO_OF_SECOND, 0, 9, true),
              // HTTP, and the date command in some locales
              form("[EEE[,] ]d MMM uuuu " + CLOCK),
              // JavaScript, and the date command once its year stands before the time
              form("EEE MMM d uuuu " + CLOCK))
          .map(form -> form.toFormatter(Locale.US).withResolverStyle(ResolverStyle.STRICT))
          .toList();

  /** The date command prints the year last, after the zone. */
  private static final Pattern YEAR_LAST =
      Pattern.compile("^(\\p{Alpha}{3} \\w+ \\w+)( \\d\\d:.*)( \\d{4})$");

  private static final Pattern SECONDS = Pattern.compile("@\\d{1,12}(\\.\\d{1,9})?");
  private static final String DAY = "(19[7-9]\\d|2[01]\\d\\d)(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])";

  private Times() {}

  private static DateTimeFormatterBuilder form(String pattern) {
    return new DateTimeFormatterBuilder().parseCaseInsensitive().appendPattern(pattern);
  }

  /**
   * Parses a time.
   *
   * @param local the zone for a time without one; null to refuse such a time
   * @return empty if the text has none of the known forms
   * @throws BlipException.InvalidRequest if it is ambiguous, or names a time that does not exist
   */
  static Optional<Instant> parse(String text, @Nullable ZoneId local) {
    String tidy = Quantities.tidy(text);
    if (SECONDS.matcher(tidy).matches()) {
      return Optional.of(Instant.EPOCH.plus(Duration.parse("PT" + tidy.substring(1) + "S")));
    }
    if (tidy.matches("\\d+(\\.\\d+)?")) {
      return millis(text, tidy);
    }
    // ISO 8601 also allows a comma before the fraction of a second.
    tidy = YEAR_LAST.matcher(tidy).replaceFirst("$1$3$2").replaceFirst("(:\\d\\d),", "$1.");
    for (DateTimeFormatter form : FORMS) {
      var end = new ParsePosition(0);
      if (form.parseUnresolved(tidy, end) != null) {
        int zoneAt = end.getIndex();
        try {
          TemporalAccessor time = form.parse(tidy.substring(0, zoneAt));
          return instant(text, time, tidy.substring(zoneAt), local);
        } catch (DateTimeException e) {
          Throwable why = Objects.requireNonNullElse(e.getCause(), e);
          throw refused(
              text, "is not a valid time: " + why.getMessage() + "; write for example " + EXAMPLES);
        }
      }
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

  private static Optional<Instant> instant(
      String text, TemporalAccessor parsed, String zone, @Nullable ZoneId local) {
    LocalTime clock = parsed.query(TemporalQueries.localTime());
    // After a day alone, digits are more likely a mistyped time of day than an offset.
    if (clock == null && zone.matches("[- ]?\\d.*")) {
      return Optional.empty();
    }
    LocalDateTime time = LocalDate.from(parsed).atTime(clock == null ? LocalTime.MIN : clock);
    if (!zone.isEmpty()) {
      return Optional.of(inZone(text, time, zone, local));
    }
    if (local == null) {
      throw refused(text, "has no time zone; add Z for UTC, or an offset such as +01:00");
    }
    return Optional.of(time.atZone(local).toInstant());
  }

  private static Instant inZone(
      String text, LocalDateTime time, String zone, @Nullable ZoneId local) {
    // A URL turns an offset's plus into a space. Java and JavaScript add the zone's name.
    String name =
        zone.replaceFirst("^ (?=\\d\\d:?\\d\\d$)", "+")
            .replaceFirst("(?<=\\S)(\\[.+]| \\(.+\\))$", "")
            .strip();
    if (name.matches("(?i)Z|UTC|GMT")) {
      return time.toInstant(ZoneOffset.UTC);
    }
    if (!name.matches("\\p{Alpha}{3,5}")) {
      return time.atZone(ZoneId.of(name)).toInstant();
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
}
