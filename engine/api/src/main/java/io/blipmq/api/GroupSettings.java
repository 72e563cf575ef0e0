package io.blipmq.api;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The settings stored with a group: its ack deadline and retry behavior. Instances are immutable;
 * the {@code with…} methods return modified copies.
 *
 * <p>{@link Topics#alterGroup} changes only the settings that an instance contains. An instance
 * returned by {@link Topics#groupSettings} contains all settings, except that {@link
 * #retryBackoffMax} is present only if the group overrides it.
 */
public final class GroupSettings {
  private static final String ACK_DEADLINE = "ack_deadline_ms";
  private static final String MAX_RETRIES = "max_retries";
  private static final String RETRY_BACKOFF = "retry_backoff_ms";
  private static final String RETRY_BACKOFF_MAX = "retry_backoff_max_ms";
  private static final String MAX_LOST_WORKERS = "max_lost_workers";
  private static final List<String> NAMES =
      List.of(ACK_DEADLINE, MAX_RETRIES, RETRY_BACKOFF, RETRY_BACKOFF_MAX, MAX_LOST_WORKERS);

  /** Stands for the broker's default. */
  private static final String DEFAULT = "";

  private static final Duration LONGEST = Duration.ofDays(36_500);
  private static final GroupSettings NONE = new GroupSettings(Map.of());

  private final Map<String, String> values;

  private GroupSettings(Map<String, String> values) {
    this.values = values;
  }

  /** Returns settings that change nothing; add those that you want to change. */
  public static GroupSettings unchanged() {
    return NONE;
  }

  /** Returns settings that reset a group to the broker's defaults, except for those you add. */
  public static GroupSettings defaults() {
    GroupSettings all = NONE;
    for (String name : NAMES) {
      all = all.with(name, DEFAULT);
    }
    return all;
  }

  /** Returns the group settings that the given options specify. */
  public static GroupSettings of(SubscribeOptions options) {
    GroupSettings set = NONE;
    set = options.ackDeadline().isZero() ? set : set.withAckDeadline(options.ackDeadline());
    set = options.maxRetries() < 0 ? set : set.withMaxRetries(options.maxRetries());
    return options.retryBackoff().isZero() ? set : set.withRetryBackoff(options.retryBackoff());
  }

  /**
   * Returns the settings in a map of the form that {@link #toMap} returns. Unknown names are
   * ignored.
   *
   * @throws BlipException.InvalidRequest if a value is not a number or is out of range
   */
  public static GroupSettings of(Map<String, String> values) {
    GroupSettings read = NONE;
    for (String name : NAMES) {
      String text = values.get(name);
      if (text != null) {
        read = text.equals(DEFAULT) ? read.with(name, DEFAULT) : read.with(name, parse(name, text));
      }
    }
    return read;
  }

  private static long parse(String name, String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new BlipException.InvalidRequest(name + " is not a whole number");
    }
  }

  /** Sets how long a consumer may work on a delivery before it counts as failed. */
  public GroupSettings withAckDeadline(Duration deadline) {
    return with(ACK_DEADLINE, millis(deadline));
  }

  /** Sets how many times a failed message is retried before it becomes a dead letter. */
  public GroupSettings withMaxRetries(int retries) {
    return with(MAX_RETRIES, retries);
  }

  /** Sets the delay before the first retry. The delay doubles with each further retry. */
  public GroupSettings withRetryBackoff(Duration backoff) {
    return with(RETRY_BACKOFF, millis(backoff));
  }

  /** Sets the maximum delay between two attempts, overriding the broker's maximum. */
  public GroupSettings withRetryBackoffMax(Duration longest) {
    return with(RETRY_BACKOFF_MAX, millis(longest));
  }

  /**
   * Sets how many workers may die while handling a message on its own before that message becomes a
   * dead letter. With 0, lost workers are not counted.
   */
  public GroupSettings withMaxLostWorkers(int workers) {
    return with(MAX_LOST_WORKERS, workers);
  }

  /**
   * Returns these settings with the changes applied. Settings reset to their default are removed.
   */
  public GroupSettings with(GroupSettings changes) {
    Map<String, String> all = new TreeMap<>(values);
    all.putAll(changes.values);
    all.values().removeIf(DEFAULT::equals);
    return new GroupSettings(all);
  }

  private GroupSettings with(String name, long value) {
    boolean time = name.endsWith("_ms");
    long min = time ? 1 : 0;
    long max = time ? LONGEST.toMillis() : Integer.MAX_VALUE;
    if (value < min || value > max) {
      throw new BlipException.InvalidRequest(name + " is " + value + "; use " + min + " to " + max);
    }
    return with(name, Long.toString(value));
  }

  private GroupSettings with(String name, String value) {
    Map<String, String> copy = new TreeMap<>(values);
    copy.put(name, value);
    return new GroupSettings(copy);
  }

  private static long millis(Duration duration) {
    return (duration.compareTo(LONGEST) < 0 ? duration.plusNanos(999_999) : LONGEST).toMillis();
  }

  /** Returns the ack deadline, if it is set. */
  public Optional<Duration> ackDeadline() {
    return number(ACK_DEADLINE).map(Duration::ofMillis);
  }

  /** Returns the number of retries, if it is set. */
  public Optional<Integer> maxRetries() {
    return number(MAX_RETRIES).map(Long::intValue);
  }

  /** Returns the delay before the first retry, if it is set. */
  public Optional<Duration> retryBackoff() {
    return number(RETRY_BACKOFF).map(Duration::ofMillis);
  }

  /** Returns the maximum delay between two attempts, if it is set. */
  public Optional<Duration> retryBackoffMax() {
    return number(RETRY_BACKOFF_MAX).map(Duration::ofMillis);
  }

  /** Returns the limit of {@linkplain #withMaxLostWorkers lost workers}, if it is set. */
  public Optional<Integer> maxLostWorkers() {
    return number(MAX_LOST_WORKERS).map(Long::intValue);
  }

  private Optional<Long> number(String name) {
    return Optional.ofNullable(values.get(name))
        .filter(text -> !text.equals(DEFAULT))
        .map(Long::parseLong);
  }

  /**
   * Returns the settings as decimal numbers under the names {@code ack_deadline_ms}, {@code
   * max_retries}, {@code retry_backoff_ms}, {@code retry_backoff_max_ms} and {@code
   * max_lost_workers}. An empty value stands for the broker's default.
   */
  public Map<String, String> toMap() {
    return Collections.unmodifiableMap(values);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof GroupSettings settings && values.equals(settings.values);
  }

  @Override
  public int hashCode() {
    return values.hashCode();
  }

  @Override
  public String toString() {
    return "GroupSettings" + values;
  }
}
