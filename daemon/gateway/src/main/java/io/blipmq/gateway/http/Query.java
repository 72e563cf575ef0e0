package io.blipmq.gateway.http;

import io.blipmq.api.BlipException;
import io.blipmq.api.Units;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The query parameters of a request, each of which occurs once. Immutable. */
public final class Query {
  /** The parameter that can carry an API key instead of the header [RFC 6750 2.3]. */
  public static final String ACCESS_TOKEN = "access_token";

  private static final int MOST = 64;

  private final Map<String, String> parameters;

  private Query(Map<String, String> parameters) {
    this.parameters = parameters;
  }

  /**
   * Parses the text after the question mark.
   *
   * @throws BlipException.InvalidRequest if it cannot be decoded, or a parameter is repeated
   */
  static Query parse(String raw) {
    Map<String, String> parameters = new LinkedHashMap<>();
    int from = 0;
    while (from < raw.length()) {
      int and = raw.indexOf('&', from);
      int to = and < 0 ? raw.length() : and;
      if (to > from) {
        add(parameters, raw.substring(from, to));
      }
      from = to + 1;
    }
    return new Query(parameters);
  }

  private static void add(Map<String, String> parameters, String pair) {
    int equals = pair.indexOf('=');
    String name = Percent.decode(equals < 0 ? pair : pair.substring(0, equals), true);
    String value = equals < 0 ? "" : Percent.decode(pair.substring(equals + 1), true);
    if (parameters.size() == MOST) {
      throw new BlipException.InvalidRequest("more than " + MOST + " parameters");
    }
    if (parameters.putIfAbsent(name, value) != null) {
      throw new BlipException.InvalidRequest("parameter " + name + " is given twice");
    }
  }

  /**
   * Refuses parameters other than these, so that a typing mistake does not silently select a
   * default. {@link #ACCESS_TOKEN} is always allowed.
   */
  public void allow(List<String> names) {
    for (String name : parameters.keySet()) {
      if (!names.contains(name) && !name.equals(ACCESS_TOKEN)) {
        String advice =
            names.isEmpty()
                ? "this request takes no parameters"
                : "use " + String.join(", ", names);
        throw new BlipException.InvalidRequest("unknown parameter \"" + name + "\"; " + advice);
      }
    }
  }

  public Optional<String> text(String name) {
    return Optional.ofNullable(parameters.get(name));
  }

  /** Returns a boolean parameter; false if it is absent. */
  public boolean flag(String name) {
    return Values.flag(name, parameters.getOrDefault(name, "false"));
  }

  /** Returns a numeric parameter within bounds, or the default if it is absent. */
  public long number(String name, long least, long most, long otherwise) {
    String value = parameters.get(name);
    if (value == null) {
      return otherwise;
    }
    return Values.number(name, value, least, most);
  }

  /** A duration as {@link Units} reads it, or the default. A number without a unit is seconds. */
  public Duration duration(String name, Duration most, Duration otherwise) {
    String value = parameters.get(name);
    if (value == null) {
      return otherwise;
    }
    Duration duration;
    try {
      duration = Units.duration(Values.isNumber(value) ? value + "s" : value);
    } catch (BlipException.InvalidRequest e) {
      throw new BlipException.InvalidRequest(name + ": " + e.getMessage());
    }
    if (duration.compareTo(most) > 0) {
      throw new BlipException.InvalidRequest(
          name + " is " + value + "; use at most " + Units.text(most));
    }
    return duration;
  }
}
