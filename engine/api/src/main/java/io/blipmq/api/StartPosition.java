package io.blipmq.api;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;

/** A position at which a subscription starts, or to which it seeks. */
public sealed interface StartPosition {
  /** The oldest message that the topic still has. */
  record Earliest() implements StartPosition {}

  /** The end of the topic: only messages published from now on are delivered. */
  record Latest() implements StartPosition {}

  /**
   * The given offset in each partition. If that message is gone, the oldest remaining message is
   * used; an offset beyond the end is treated as the end.
   */
  record Offset(long offset) implements StartPosition {
    public Offset {
      if (offset < 0) {
        throw new BlipException.InvalidRequest("offset is " + offset + "; offsets start at 0");
      }
    }
  }

  /** The first available message created at or after the given time. */
  record Time(Instant time) implements StartPosition {
    private static final Instant FIRST = Instant.ofEpochMilli(Long.MIN_VALUE);
    private static final Instant LAST = Instant.ofEpochMilli(Long.MAX_VALUE);

    public Time {
      if (time.isBefore(FIRST) || time.isAfter(LAST)) {
        throw new BlipException.InvalidRequest(
            "time is " + time + "; use one from " + FIRST + " to " + LAST + ", or earliest");
      }
    }
  }

  /**
   * The first unsettled message in each partition. A new subscription has no committed position, so
   * by default a new group starts at {@link Earliest}, and a subscription without a group at {@link
   * Latest}.
   */
  record LastCommitted() implements StartPosition {}

  /** Returns the position of the oldest message that the topic still has. */
  static StartPosition earliest() {
    return new Earliest();
  }

  /** Returns the end of the topic. */
  static StartPosition latest() {
    return new Latest();
  }

  /** Returns the position of an {@linkplain Offset offset}. */
  static StartPosition at(long offset) {
    return new Offset(offset);
  }

  /** Returns the position of the first message created at or after a time. */
  static StartPosition at(Instant time) {
    return new Time(time);
  }

  /**
   * Parses a position: {@code earliest}, {@code latest}, {@code committed}, an offset such as
   * {@code offset:5}, or {@code time:} followed by a time that {@link Units#time(String, ZoneId)}
   * accepts. An equals sign may replace the colon.
   *
   * @param zone the time zone for times and dates that do not specify one
   * @throws BlipException.InvalidRequest if the text is not a valid position
   */
  static StartPosition parse(String text, ZoneId zone) {
    String[] parts = text.split("[:=]", 2);
    String word = parts[0].strip().toLowerCase(Locale.ROOT);
    String value = parts.length == 1 ? "" : parts[1].strip();
    Optional<StartPosition> position =
        switch (parts.length == 1 ? word : word + ":") {
          case "earliest" -> Optional.of(new Earliest());
          case "latest" -> Optional.of(new Latest());
          case "committed" -> Optional.of(new LastCommitted());
          case "offset:" -> offset(value);
          case "time:" -> Times.parse(value, zone).map(Time::new);
          default -> Optional.empty();
        };
    return position.orElseThrow(() ->
        Quantities.refused(
            text,
            "is not a position; use earliest, latest, committed, offset:5 or"
                + " time:2026-01-31T10:00:00Z (or milliseconds since 1970)"));
  }

  /** Returns this position in the form that {@link #parse} accepts. */
  default String text() {
    return switch (this) {
      case Earliest ignored -> "earliest";
      case Latest ignored -> "latest";
      case LastCommitted ignored -> "committed";
      case Offset at -> "offset:" + at.offset();
      case Time at -> "time:" + at.time();
    };
  }

  private static Optional<StartPosition> offset(String digits) {
    try {
      return Optional.of(digits).filter(d -> d.matches("\\d+")).map(Long::valueOf).map(Offset::new);
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }
}
