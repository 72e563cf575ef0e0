package io.blipmq.api;

import java.time.Instant;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Optional;

/** Where a subscription starts, or is moved to. */
public sealed interface StartPosition {
  /** The oldest message that is still kept. */
  record Earliest() implements StartPosition {}

  /** Only what is published from now on. */
  record Latest() implements StartPosition {}

  /**
   * That offset, in each partition; the oldest kept message if it is gone, the end if it is beyond.
   */
  record Offset(long offset) implements StartPosition {
    public Offset {
      if (offset < 0) {
        throw new BlipException.InvalidRequest("offset is " + offset + "; offsets start at 0");
      }
    }
  }

  /** The first kept message created at or after that time. */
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
   * The first message that the subscription has not settled, in each partition. A new subscription
   * has settled nothing: a named one starts at earliest, an unnamed one at latest.
   */
  record LastCommitted() implements StartPosition {}

  /**
   * The position that a text names: {@code earliest}, {@code latest}, {@code committed}, {@code
   * offset:5}, or {@code time:} with a time that {@link Units#time(String, ZoneId)} reads. {@code
   * =} does for the colon.
   *
   * @param zone that of times and days without one
   * @throws BlipException.InvalidRequest if it names none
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
            "is no position; use earliest, latest, committed, offset:5 or"
                + " time:2026-01-31T10:00:00Z (or milliseconds since 1970)"));
  }

  /** The text that {@link #parse} reads as this position. */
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
