package io.blipmq.api.internal.cron;

import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.TextStyle;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A parsed cron expression. Immutable.
 *
 * <p>When a zone changes its offset, an expression that matches every hour follows elapsed time.
 * Any other expression names times of day, and each is due once: a skipped time is shifted by the
 * length of the jump, and a repeated time is due at its first occurrence.
 */
public final class CronExpression {
  private static final int MAX_LENGTH = 1_000;
  private static final long EVERY_HOUR = (1L << 24) - 1;

  /** These years contain every combination of a date and a weekday. */
  private static final LocalDate CYCLE_START = LocalDate.of(2000, 1, 1);

  private static final LocalDate CYCLE_END = LocalDate.of(2028, 1, 1);

  private static final Map<String, String> MACROS =
      Map.of(
          "@hourly", "0 * * * *",
          "@daily", "0 0 * * *",
          "@midnight", "0 0 * * *",
          "@weekly", "0 0 * * 0",
          "@monthly", "0 0 1 * *",
          "@yearly", "0 0 1 1 *",
          "@annually", "0 0 1 1 *");

  private static final Pattern LONG_NAME =
      Pattern.compile(
          "(?i)\\b((mon|tues|wednes|thurs|fri|satur|sun)day|tues|thurs?|january|february|march|april"
              + "|june|july|august|september|sept|october|november|december)\\b");

  /** A weekday as a number; the digits after # and / count weeks and steps. */
  private static final Pattern WEEKDAY_NUMBER = Pattern.compile("(?<![#/0-9])[1-7]");

  private final String text;
  private final long seconds;
  private final long minutes;
  private final long hours;
  private final long months;
  private final CronDays days;

  private CronExpression(String text) {
    this.text = text;
    String[] fields = fields(text);
    int minute = fields.length - 5;
    seconds = CronField.SECOND.parse(minute == 0 ? "0" : fields[0]);
    minutes = CronField.MINUTE.parse(fields[minute]);
    hours = CronField.HOUR.parse(fields[minute + 1]);
    months = CronField.MONTH.parse(fields[minute + 3]);
    days = CronDays.parse(fields[minute + 2], fields[minute + 4]);
    if (minute > 0 && days.either()) {
      throw new IllegalArgumentException(
          "it restricts both the day of the month and the day of the week, which schedulers with"
              + " seconds read in different ways; set one to *, or write MON#1 for a first Monday");
    }
    if (CYCLE_START.datesUntil(CYCLE_END).noneMatch(this::matches)) {
      throw new IllegalArgumentException("it is never due, because its months have no such day");
    }
  }

  /** Parses an expression; throws {@link IllegalArgumentException} with the reason. */
  public static CronExpression parse(String expression) {
    if (expression.length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "a cron expression of " + expression.length() + " characters; use at most " + MAX_LENGTH);
    }
    String text = expression.replaceAll("[\\s\\p{Z}]+", " ").strip();
    try {
      return new CronExpression(usualSpelling(text));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("cron expression \"" + text + "\": " + e.getMessage());
    }
  }

  /**
   * Removes the spaces around commas and shortens the names of days and months. Schedules are
   * stored and sent in this spelling, which every release reads.
   */
  private static String usualSpelling(String text) {
    return LONG_NAME
        .matcher(text.replaceAll(" ?, ?", ","))
        .replaceAll(name -> name.group().substring(0, 3));
  }

  private static String[] fields(String text) {
    String expanded = MACROS.getOrDefault(text.toLowerCase(Locale.ROOT), text);
    if (expanded.startsWith("@")) {
      throw new IllegalArgumentException(
          "there is no such shorthand; use @hourly, @daily, @weekly, @monthly or @yearly, or"
              + " fields such as */5 * * * * for every five minutes");
    }
    if (expanded.startsWith("TZ=") || expanded.startsWith("CRON_TZ=")) {
      throw new IllegalArgumentException("give the time zone as the zone of the schedule");
    }
    String[] fields = expanded.isEmpty() ? new String[0] : expanded.split(" ", -1);
    if (fields.length != 5 && fields.length != 6) {
      throw new IllegalArgumentException(
          "it has "
              + fields.length
              + (fields.length == 1 ? " field" : " fields")
              + "; use 5 (minute, hour, day of the month, month, day of the week), or 6 with the"
              + " second first");
    }
    return fields;
  }

  /**
   * Returns a warning if the expression looks as if it was written for Quartz, which numbers the
   * days of the week from 1 for Sunday.
   */
  public Optional<String> warning() {
    String[] fields = fields(text);
    Matcher number = WEEKDAY_NUMBER.matcher(fields[fields.length - 1]);
    if (!fields[fields.length - 3].equals("?") || !number.find()) {
      return Optional.empty();
    }
    int day = Integer.parseInt(number.group());
    return Optional.of(
        "day %d of the week is %s here, as in a crontab, but %s in Quartz; write the day's name"
            .formatted(day, dayName(day), dayName(day - 1)));
  }

  private static String dayName(int day) {
    return DayOfWeek.SUNDAY.plus(day).getDisplayName(TextStyle.FULL, Locale.ENGLISH);
  }

  /** Returns the expression in its usual spelling. */
  public String text() {
    return text;
  }

  /** Returns the first due time after the given instant. */
  public Instant nextAfter(Instant after, ZoneId zone) {
    ZoneRules rules = zone.getRules();
    Instant from = after.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
    while (true) {
      Instant due = firstAtOneOffset(from, rules);
      ZoneOffsetTransition change = rules.nextTransition(from);
      if (change == null || due.isBefore(change.getInstant())) {
        return due;
      }
      from = change.getInstant();
    }
  }

  /**
   * Returns the first due time at or after an instant, assuming that the offset does not change.
   */
  private Instant firstAtOneOffset(Instant from, ZoneRules rules) {
    ZoneOffset offset = rules.getOffset(from);
    LocalDateTime local = LocalDateTime.ofInstant(from, offset);
    ZoneOffsetTransition change = rules.previousTransition(from.plusSeconds(1));
    if (change == null || hours == EVERY_HOUR) {
      return first(local).toInstant(offset);
    }
    if (change.isOverlap()) {
      LocalDateTime repeatedUntil = change.getDateTimeBefore();
      return first(local.isBefore(repeatedUntil) ? repeatedUntil : local).toInstant(offset);
    }
    Instant regular = first(local).toInstant(offset);
    LocalDateTime skipped = first(LocalDateTime.ofInstant(from, change.getOffsetBefore()));
    Instant moved = skipped.toInstant(change.getOffsetBefore());
    return skipped.isBefore(change.getDateTimeAfter()) && moved.isBefore(regular) ? moved : regular;
  }

  /** Returns the first matching local time at or after {@code from}. */
  private LocalDateTime first(LocalDateTime from) {
    LocalDateTime time = from;
    while (true) {
      int hour = CronField.next(hours, time.getHour());
      int minute = CronField.next(minutes, time.getMinute());
      int second = CronField.next(seconds, time.getSecond());
      if (hour > 23 || !matches(time.toLocalDate())) {
        time = time.toLocalDate().plusDays(1).atStartOfDay();
      } else if (hour > time.getHour()) {
        time = time.toLocalDate().atTime(hour, 0);
      } else if (minute > 59) {
        time = time.truncatedTo(ChronoUnit.HOURS).plusHours(1);
      } else if (minute > time.getMinute()) {
        time = time.withMinute(minute).withSecond(0);
      } else if (second > 59) {
        time = time.truncatedTo(ChronoUnit.MINUTES).plusMinutes(1);
      } else {
        return time.withSecond(second);
      }
    }
  }

  private boolean matches(LocalDate date) {
    return CronField.has(months, date.getMonthValue()) && days.matches(date);
  }
}
