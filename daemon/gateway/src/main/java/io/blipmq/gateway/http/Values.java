package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.api.StartPosition;
import io.blipmq.api.Units;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.Optional;

/** Parses the values of parameters, headers and JSON members strictly. Stateless. */
public final class Values {
  private static final int MAX_DIGITS = 18;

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
    Optional<String> problem = isNumber(number) ? Optional.empty() : Units.problem(name, text);
    if (problem.isPresent()) {
      throw new BlipException.InvalidRequest(name + ": " + problem.get());
    }
    throw new BlipException.InvalidRequest(
        name + " is \"" + text + "\"; use a number from " + least + " to " + most);
  }

  static boolean isNumber(String text) {
    return !text.isEmpty()
        && text.length() <= MAX_DIGITS
        && text.chars().allMatch(c -> c >= '0' && c <= '9');
  }

  /** A point in time as {@link Units} reads it; without a zone, it is in UTC. */
  public static Instant time(String name, String text) {
    try {
      return Units.time(text, ZoneOffset.UTC);
    } catch (BlipException.InvalidRequest e) {
      throw new BlipException.InvalidRequest(name + ": " + e.getMessage());
    }
  }

  /** Parses a start position in the command line's syntax. A time without a zone is in UTC. */
  public static StartPosition position(String text) {
    return StartPosition.parse(text, ZoneOffset.UTC);
  }

  /** Parses true or false. */
  public static boolean flag(String name, String text) {
    return switch (text) {
      case "true" -> true;
      case "false" -> false;
      default ->
          throw new BlipException.InvalidRequest(name + " is \"" + text + "\"; use true or false");
    };
  }
}
