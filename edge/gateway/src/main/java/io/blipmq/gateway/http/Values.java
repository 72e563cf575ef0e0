package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.Units;
import java.time.ZoneOffset;

/** Texts of parameters, headers and members, read strictly. Stateless. */
public final class Values {
  private static final int MOST_DIGITS = 18;

  private Values() {}

  /** A decimal number within bounds; with a unit, if the name has one. */
  public static long number(String name, String text, long least, long most) {
    String number = isNumber(text) ? text : Units.inUnitOf(name, text);
    if (isNumber(number)) {
      long value = Long.parseLong(number);
      if (value >= least && value <= most) {
        return value;
      }
    }
    throw new BlipException.InvalidRequest(
        name + " is \"" + text + "\"; use a number from " + least + " to " + most);
  }

  static boolean isNumber(String text) {
    return !text.isEmpty()
        && text.length() <= MOST_DIGITS
        && text.chars().allMatch(c -> c >= '0' && c <= '9');
  }

  /** Where to start, in the words of the command line; a time without a zone is one in UTC. */
  public static StartPosition position(String text) {
    return StartPosition.parse(text, ZoneOffset.UTC);
  }
}
