package io.blipmq.api;

import io.blipmq.api.internal.cron.CronExpression;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A recurring job: a message that the broker publishes at the times given by a cron expression.
 * Pass it to {@link Schedules#declare}. Instances are immutable.
 *
 * <pre>{@code
 * Schedule.of("daily-report", "0 6 * * MON-FRI", "reports", Message.of("daily"))
 *     .withZone("Europe/Berlin")
 * }</pre>
 */
public final class Schedule {
  /** The header of each published message that holds the schedule's name. */
  public static final String NAME_HEADER = "blip-schedule";

  /** The header that holds the due time, such as {@code 2030-01-31T09:00:00Z}. */
  public static final String TIME_HEADER = "blip-schedule-time";

  /** The default of {@link #withCatchUp}. */
  public static final Duration DEFAULT_CATCH_UP = Duration.ofHours(1);

  private static final int MAX_NAME_LENGTH = 200;
  private static final Duration MAX_CATCH_UP = Duration.ofDays(36_500);
  private static final ZoneId UTC = ZoneId.of("UTC");

  /** Leaves room for the headers that the broker adds. */
  private static final int MAX_HEADERS = Headers.MAX_COUNT - 10;

  private final String name;
  private final CronExpression cron;
  private final String topic;
  private final Message message;
  private final ZoneId zone;
  private final Duration catchUp;

  private Schedule(
      String name,
      CronExpression cron,
      String topic,
      Message message,
      ZoneId zone,
      Duration catchUp) {
    this.name = name;
    this.cron = cron;
    this.topic = topic;
    this.message = message;
    this.zone = zone;
    this.catchUp = catchUp;
  }

  /**
   * Returns a schedule in UTC.
   *
   * @param name a name that is unique within the broker: 1 to 200 characters, without control
   *     characters
   * @param cron five fields as in a crontab (minute, hour, day of the month, month, day of the
   *     week), six fields starting with the second, or a shorthand such as {@code @daily}
   * @param message the message whose payload, key, headers and time to live are published at each
   *     due time
   * @throws BlipException.InvalidRequest if the name, the expression or the topic is invalid, or if
   *     the message has QoS 0, a delay, a deduplication id, or an object instead of bytes
   */
  public static Schedule of(String name, String cron, String topic, Message message) {
    return new Schedule(
        checkName(name),
        parseCron(cron),
        TopicName.check(topic),
        checkMessage(message),
        UTC,
        DEFAULT_CATCH_UP);
  }

  private static CronExpression parseCron(String cron) {
    try {
      return CronExpression.parse(cron);
    } catch (IllegalArgumentException e) {
      throw new BlipException.InvalidRequest(String.valueOf(e.getMessage()));
    }
  }

  private static String checkName(String name) {
    if (name.isEmpty() || name.length() > MAX_NAME_LENGTH) {
      throw new BlipException.InvalidRequest(
          "a schedule's name has " + name.length() + " characters; use 1 to " + MAX_NAME_LENGTH);
    }
    if (name.codePoints()
        .anyMatch(c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE)) {
      throw new BlipException.InvalidRequest(
          "a schedule's name contains a control character or an unpaired surrogate; remove it");
    }
    return name;
  }

  private static Message checkMessage(Message message) {
    Headers headers = message.headers();
    refuseIf(message.qos() != QoS.AT_LEAST_ONCE, "QoS 0; use QoS 1, so that the journal has it");
    refuseIf(message.isDelayed(), "a delay or a delivery time; its cron expression sets the time");
    refuseIf(message.referenceOrNull() != null, "an object in place of bytes; encode it");
    refuseIf(
        !headers.get(Message.DEDUP_ID).orElse("").isEmpty(),
        "a deduplication id, which all its copies would share; leave it out");
    refuseIf(headers.size() > MAX_HEADERS, headers.size() + " headers; use at most " + MAX_HEADERS);
    for (Headers.Header header : headers) {
      refuseIf(
          header.name().startsWith(NAME_HEADER),
          "the header " + header.name() + ", which is reserved for the broker; leave it out");
    }
    return message;
  }

  private static void refuseIf(boolean wrong, String fault) {
    if (wrong) {
      throw new BlipException.InvalidRequest("the message of a schedule has " + fault);
    }
  }

  /** Sets the time zone in which the cron expression is evaluated. */
  public Schedule withZone(ZoneId zone) {
    return new Schedule(name, cron, topic, message, Objects.requireNonNull(zone), catchUp);
  }

  /**
   * Sets the time zone by its name, such as {@code Europe/Berlin}. Case does not matter.
   *
   * @throws BlipException.InvalidRequest if there is no such zone
   */
  public Schedule withZone(String zone) {
    String name = zone.replaceAll("[\\s\\p{Z}]+", " ").strip().replace(' ', '_');
    try {
      return withZone(
          ZoneId.of(
              ZoneId.getAvailableZoneIds().stream()
                  .filter(name::equalsIgnoreCase)
                  .findFirst()
                  .orElse(name.toUpperCase(Locale.ROOT).replaceFirst("([+-])([0-9]:)", "$10$2"))));
    } catch (DateTimeException e) {
      throw new BlipException.InvalidRequest(
          "there is no time zone \"%.64s\"; use a name such as Europe/Berlin, UTC or UTC+05:30"
              .formatted(zone));
    }
  }

  /**
   * Sets how far back the broker catches up on due times that it missed, either because it was down
   * or because the topic refused the message. The most recent missed time is always published, so
   * zero means one message after an outage of any length. The default is one hour.
   *
   * @throws BlipException.InvalidRequest if the duration is negative or longer than 100 years
   */
  public Schedule withCatchUp(Duration catchUp) {
    if (catchUp.isNegative() || catchUp.compareTo(MAX_CATCH_UP) > 0) {
      throw new BlipException.InvalidRequest(
          "a schedule's catch-up time is " + catchUp + "; use 0 to 100 years");
    }
    return new Schedule(name, cron, topic, message, zone, Duration.ofMillis(catchUp.toMillis()));
  }

  /** Returns a copy with an empty message. */
  Schedule withoutMessage() {
    return new Schedule(name, cron, topic, Message.of(""), zone, catchUp);
  }

  /** Returns the name. */
  public String name() {
    return name;
  }

  /** Returns the cron expression, with single spaces between its fields and three-letter names. */
  public String cron() {
    return cron.text();
  }

  /** Returns a warning if the cron expression may not mean what its author intended. */
  public Optional<String> warning() {
    return cron.warning();
  }

  /** Returns the topic that the messages are published to. */
  public String topic() {
    return topic;
  }

  /** Returns the message that is copied for each due time. */
  public Message message() {
    return message;
  }

  /** Returns the time zone in which the cron expression is evaluated. */
  public ZoneId zone() {
    return zone;
  }

  /** Returns how far back missed due times are published; see {@link #withCatchUp}. */
  public Duration catchUp() {
    return catchUp;
  }

  /** Returns the first due time that is later than the given time. */
  public Instant nextAfter(Instant time) {
    return cron.nextAfter(time, zone);
  }

  /** Compares everything but the creation time of the message. */
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Schedule that
        && name.equals(that.name)
        && cron().equals(that.cron())
        && zone.equals(that.zone)
        && topic.equals(that.topic)
        && catchUp.equals(that.catchUp)
        && message.key().equals(that.message.key())
        && message.ttlMillis() == that.message.ttlMillis()
        && message.headers().equals(that.message.headers())
        && message.buffer().equals(that.message.buffer());
  }

  @Override
  public int hashCode() {
    return Objects.hash(name, cron(), zone, topic);
  }

  @Override
  public String toString() {
    return "Schedule[" + name + ": " + cron() + " in " + zone + " to " + topic + "]";
  }
}
