package io.blipmq.cli.host;

import java.io.IOException;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAdjusters;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Expands the recurring rule at the end of a TZif file, such as {@code CET-1CEST,M3.5.0,M10.5.0/3},
 * into transitions. Java's recurring rules cannot express times such as {@code /-1} and {@code
 * /50}, which are in use.
 */
final class PosixZone {
  private static final int FIRST_YEAR = 1970;
  private static final int LAST_YEAR = 2500;
  private static final int HOUR_SECONDS = 3_600;
  private static final int LAST_WEEK = 5;

  private static final String NAME = "(?:<[^>]+>|[A-Za-z]+)";
  private static final String TIME = "([-+]?\\d+(?::\\d+){0,2})";
  private static final String CHANGE = ",(M\\d+\\.\\d\\.\\d|J?\\d+)(?:/" + TIME + ")?";
  private static final Pattern RULE =
      Pattern.compile(NAME + TIME + "(?:" + NAME + TIME + "?" + CHANGE + CHANGE + ")?");

  private PosixZone() {}

  /** Returns the offsets that begin after an epoch second, by the second at which they begin. */
  static Map<Long, ZoneOffset> transitionsAfter(String text, long second) throws IOException {
    if (text.isEmpty()) {
      return Map.of();
    }
    Matcher rule = RULE.matcher(text);
    if (!rule.matches()) {
      throw new IOException("unknown time-zone rule " + text);
    }
    if (rule.group(3) == null) {
      return Map.of();
    }
    // POSIX counts offsets westwards.
    int standardWest = seconds(rule.group(1), 0);
    ZoneOffset standard = ZoneOffset.ofTotalSeconds(-standardWest);
    ZoneOffset summer =
        ZoneOffset.ofTotalSeconds(-seconds(rule.group(2), standardWest - HOUR_SECONDS));
    NavigableMap<Long, ZoneOffset> offsets = new TreeMap<>();
    for (int year = FIRST_YEAR; year <= LAST_YEAR; year++) {
      offsets.put(instant(day(rule.group(3), year), rule.group(4), standard), summer);
      offsets.put(instant(day(rule.group(5), year), rule.group(6), summer), standard);
    }
    return offsets.tailMap(second, false);
  }

  private static long instant(LocalDate day, @Nullable String time, ZoneOffset before) {
    return day.toEpochSecond(LocalTime.MIDNIGHT, before) + seconds(time, 2 * HOUR_SECONDS);
  }

  /** Reads {@code Mmonth.week.weekday}, {@code Jn} (never February 29) or a day counted from 0. */
  private static LocalDate day(String text, int year) {
    if (text.startsWith("J")) {
      int day = Integer.parseInt(text.substring(1));
      return MonthDay.from(LocalDate.ofYearDay(FIRST_YEAR, day)).atYear(year);
    }
    if (!text.startsWith("M")) {
      return LocalDate.ofYearDay(year, 1).plusDays(Integer.parseInt(text));
    }
    String[] parts = text.substring(1).split("\\.", -1);
    int week = Integer.parseInt(parts[1]);
    DayOfWeek weekday = DayOfWeek.SUNDAY.plus(Integer.parseInt(parts[2]));
    return LocalDate.of(year, Integer.parseInt(parts[0]), 1)
        .with(TemporalAdjusters.dayOfWeekInMonth(week == LAST_WEEK ? -1 : week, weekday));
  }

  private static int seconds(@Nullable String time, int absent) {
    if (time == null) {
      return absent;
    }
    int seconds = 0;
    int unit = HOUR_SECONDS;
    for (String part : time.split(":", -1)) {
      seconds += Math.abs(Integer.parseInt(part)) * unit;
      unit /= 60;
    }
    return time.startsWith("-") ? -seconds : seconds;
  }
}
