package io.blipmq.api.internal.cron;

import java.util.List;
import java.util.Locale;

/** A field of a cron expression. Its values are the bits of a {@code long}. Any thread. */
enum CronField {
  SECOND("second", 0, 59, ""),
  MINUTE("minute", 0, 59, ""),
  HOUR("hour", 0, 23, ""),
  DAY("day of the month", 1, 31, ""),
  MONTH("month", 1, 12, "JAN FEB MAR APR MAY JUN JUL AUG SEP OCT NOV DEC"),
  /** Sunday is both 0 and 7. */
  WEEKDAY("day of the week", 0, 7, "SUN MON TUE WED THU FRI SAT");

  private final String label;
  private final int min;
  private final int max;
  private final String names;

  CronField(String label, int min, int max, String names) {
    this.label = label;
    this.min = min;
    this.max = max;
    this.names = names;
  }

  /**
   * Parses a list such as {@code 1,10-20,30-50/5}.
   *
   * @throws IllegalArgumentException with the reason
   */
  long parse(String list) {
    long values = 0;
    for (String item : list.split(",", -1)) {
      values |= parseItem(item);
    }
    return values;
  }

  private long parseItem(String item) {
    int slash = item.indexOf('/');
    String range = slash < 0 ? item : item.substring(0, slash);
    int step = slash < 0 ? 1 : step(item.substring(slash + 1));
    int dash = range.indexOf('-');
    int from = min;
    int to = max;
    if (dash > 0) {
      from = value(range.substring(0, dash));
      to = value(range.substring(dash + 1));
      to = this == WEEKDAY && to == 0 && from > 0 ? max : to;
    } else if (!range.equals("*") && !(range.equals("?") && (this == DAY || this == WEEKDAY))) {
      from = value(range);
      to = slash < 0 ? from : max;
    }
    if (from > to) {
      throw new IllegalArgumentException(
          "the %s range %s runs backwards; write it as two ranges with a comma between them"
              .formatted(label, range));
    }
    long values = 0;
    for (int value = from; value <= to; value += step) {
      values |= 1L << value;
    }
    return values;
  }

  private int step(String text) {
    int step = number(text);
    int largest = this == WEEKDAY ? max : max - min + 1;
    if (step < 1 || step > largest) {
      throw new IllegalArgumentException(
          "the step of the %s is \"%s\"; use 1 to %d, because a step counts within its field"
              .formatted(label, text, largest));
    }
    return step;
  }

  /** Parses one number or name. */
  int value(String text) {
    List<String> known = names.isEmpty() ? List.of() : List.of(names.split(" ", -1));
    int index = known.indexOf(text.toUpperCase(Locale.ROOT));
    int value = index >= 0 ? min + index : number(text);
    if (value < min || value > max) {
      String or = known.isEmpty() ? "" : " or " + known.getFirst() + " to " + known.getLast();
      throw new IllegalArgumentException(
          "the " + label + " is \"" + text + "\"; use " + min + " to " + max + or);
    }
    return value;
  }

  private static int number(String text) {
    return text.matches("[0-9]{1,4}") ? Integer.parseInt(text) : -1;
  }

  static boolean has(long values, int value) {
    return (values >>> value & 1) != 0;
  }

  /** Returns the smallest value that is at least {@code least}; 64 if there is none. */
  static int next(long values, int least) {
    return Long.numberOfTrailingZeros(values & (-1L << least));
  }
}
