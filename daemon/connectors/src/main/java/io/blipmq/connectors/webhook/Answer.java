package io.blipmq.connectors.webhook;

import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP server's response.
 *
 * @param status the status code
 * @param retryAfter the delay that its {@code Retry-After} header asks for, if any; zero if that
 *     time has come
 */
record Answer(int status, Optional<Duration> retryAfter) {
  /** Caps the delay that a server can ask for. */
  private static final Duration MAX_PAUSE = Duration.ofDays(1);

  private static final Duration MIN_PAUSE = Duration.ofSeconds(1);

  private static final int TOO_MANY_REQUESTS = 429;
  private static final int GONE = 410;
  private static final int BAD_GATEWAY = 502;
  private static final int UNAVAILABLE = 503;
  private static final int GATEWAY_TIMEOUT = 504;

  /** Pauses double from a second to about a minute. */
  private static final int MAX_DOUBLINGS = 6;

  /** A number with more digits may not fit into a {@code long}. */
  private static final int MAX_DIGITS = 18;

  static Answer of(int status, @Nullable String retryAfter, Instant now) {
    boolean waits = isOverloaded(status) || status == UNAVAILABLE;
    return new Answer(
        status, waits && retryAfter != null ? duration(retryAfter.strip(), now) : Optional.empty());
  }

  /** Parses {@code Retry-After}, which is a number of seconds or a date (RFC 9110, 10.2.3). */
  private static Optional<Duration> duration(String text, Instant now) {
    Duration wait;
    if (text.matches("[0-9]+")) {
      wait = text.length() > MAX_DIGITS ? MAX_PAUSE : Duration.ofSeconds(Long.parseLong(text));
    } else {
      try {
        wait =
            Duration.between(
                now, ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME).toInstant());
      } catch (DateTimeParseException e) {
        return Optional.empty();
      }
    }
    if (wait.isNegative()) {
      return Optional.of(Duration.ZERO);
    }
    return Optional.of(wait.compareTo(MAX_PAUSE) > 0 ? MAX_PAUSE : wait);
  }

  private static boolean isOverloaded(int status) {
    return status == TOO_MANY_REQUESTS || status == BAD_GATEWAY || status == GATEWAY_TIMEOUT;
  }

  /**
   * Returns how long the whole webhook pauses, given the number of pauses since the last success. A
   * busy server that asks for no delay gets a growing one.
   */
  Optional<Duration> pause(int earlier) {
    return retryAfter.map(Duration::isZero).orElse(isOverloaded(status))
        ? Optional.of(Duration.ofSeconds(1L << Math.min(earlier, MAX_DOUBLINGS)))
        : retryAfter.map(wait -> wait.compareTo(MIN_PAUSE) < 0 ? MIN_PAUSE : wait);
  }

  /** Returns whether the server wants no more messages at all. */
  boolean isGone() {
    return status == GONE;
  }

  /** Returns whether an unsuccessful response counts as a failed attempt of its message. */
  boolean isFailedAttempt() {
    boolean busy = retryAfter.isPresent() && (status == TOO_MANY_REQUESTS || status == UNAVAILABLE);
    return !busy && !isGone();
  }

  boolean isSuccess() {
    return status >= 200 && status < 300;
  }
}
