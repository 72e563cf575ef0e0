package io.blipmq.api.internal.cron;

import java.time.LocalDate;
import java.util.Locale;

/**
 * The days that the two day fields of a cron expression select. Immutable.
 *
 * @param ofMonth a bit for each day of the month, and bit 0 for its last day
 * @param ofWeek a byte for each weekday from Sunday on: bits 1 to 5 for its first to fifth
 *     occurrence in the month, and bit 0 for its last
 * @param either whether a day has to match only one of the fields, as in a crontab that restricts
 *     both
 */
record CronDays(long ofMonth, long ofWeek, boolean either) {
  private static final int LAST = 0;
  private static final long EVERY_WEEK = 0b111110;

  /** Parses both fields; throws {@link IllegalArgumentException} with the reason. */
  static CronDays parse(String dayField, String weekdayField) {
    long ofMonth = 0;
    for (String item : dayField.split(",", -1)) {
      ofMonth |= item.equalsIgnoreCase("L") ? 1L << LAST : CronField.DAY.parse(item);
    }
    long ofWeek = 0;
    for (String item : weekdayField.split(",", -1)) {
      ofWeek |= weekdays(item);
    }
    return new CronDays(ofMonth, ofWeek, isRestricted(dayField) && isRestricted(weekdayField));
  }

  private static boolean isRestricted(String field) {
    return !field.startsWith("*") && !field.startsWith("?");
  }

  private static long weekdays(String item) {
    int hash = item.indexOf('#');
    if (hash >= 0) {
      String week = item.substring(hash + 1);
      if (!week.matches("[1-5]")) {
        throw new IllegalArgumentException("the week in " + item + " is not 1 to 5");
      }
      return at(CronField.WEEKDAY.value(item.substring(0, hash)), 1L << Integer.parseInt(week));
    }
    if (item.toUpperCase(Locale.ROOT).matches("([0-9]|[A-Z]{3})L")) {
      return at(CronField.WEEKDAY.value(item.substring(0, item.length() - 1)), 1L << LAST);
    }
    long days = CronField.WEEKDAY.parse(item);
    long all = 0;
    for (int day = 0; day <= 7; day++) {
      all |= CronField.has(days, day) ? at(day, EVERY_WEEK) : 0;
    }
    return all;
  }

  private static long at(int weekday, long weeks) {
    return weeks << (weekday % 7 * Byte.SIZE);
  }

  boolean matches(LocalDate date) {
    int day = date.getDayOfMonth();
    int left = date.lengthOfMonth() - day;
    boolean byMonth = CronField.has(ofMonth, day) || (left == 0 && CronField.has(ofMonth, LAST));
    long weeks = 1L << ((day + 6) / 7) | (left < 7 ? 1L << LAST : 0);
    boolean byWeek = (ofWeek & at(date.getDayOfWeek().getValue(), weeks)) != 0;
    return either ? byMonth || byWeek : byMonth && byWeek;
  }
}
