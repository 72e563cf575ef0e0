package io.blipmq.api;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The settings stored with a group: its ack deadline, retry behavior, limits and filter. Instances
 * are immutable; the {@code with…} methods return modified copies.
 *
 * <p>{@link Topics#alterGroup} changes only the settings that an instance contains. An instance
 * returned by {@link Topics#groupSettings} contains all settings, except that {@link
 * #retryBackoffMax} and {@link #keepLeases}, like {@link #orderByName}, the limits and the filter,
 * are present only if the group sets them.
 */
public final class GroupSettings {
  private static final String ACK_DEADLINE = "ack_deadline_ms";
  private static final String MAX_RETRIES = "max_retries";
  private static final String RETRY_BACKOFF = "retry_backoff_ms";
  private static final String RETRY_BACKOFF_MAX = "retry_backoff_max_ms";
  private static final String MAX_LOST_WORKERS = "max_lost_workers";
  private static final String KEEP_LEASES = "keep_leases";
  private static final String ORDER_BY_NAME = "order_by_name";
  private static final String RATE_LIMIT = "rate_limit";
  private static final String RATE_PERIOD = "rate_period_ms";
  private static final String MAX_RUNNING = "max_running";
  private static final List<String> NAMES =
      List.of(
          ACK_DEADLINE,
          MAX_RETRIES,
          RETRY_BACKOFF,
          RETRY_BACKOFF_MAX,
          MAX_LOST_WORKERS,
          KEEP_LEASES,
          ORDER_BY_NAME,
          RATE_LIMIT,
          RATE_PERIOD,
          MAX_RUNNING);

  /** Stands for the broker's default. */
  private static final String DEFAULT = "";

  private static final Duration LONGEST = Duration.ofDays(36_500);
  private static final GroupSettings NONE = new GroupSettings(Map.of(), null);

  private static final GroupSettings DEFAULTS =
      new GroupSettings(
          new TreeMap<>(NAMES.stream().collect(Collectors.toMap(name -> name, name -> DEFAULT))),
          null);

  private final Map<String, String> values;
  private final @Nullable String filter;

  private GroupSettings(Map<String, String> values, @Nullable String filter) {
    this.values = values;
    this.filter = filter;
  }

  /** Returns settings that change nothing; add those that you want to change. */
  public static GroupSettings unchanged() {
    return NONE;
  }

  /**
   * Returns settings that reset a whole group to the broker's defaults, except for its filter. If
   * you add a setting to them, only that setting changes, as with {@link #unchanged}.
   */
  public static GroupSettings defaults() {
    return DEFAULTS;
  }

  /**
   * Returns the preset for job queues. A failed job is retried 32 times over about a day, after
   * delays that double from one second to one hour. Running jobs {@linkplain #withKeepLeases stay
   * with their workers} through a restart, and a job that keeps killing its workers becomes a dead
   * letter after five deliveries. The ack deadline is not changed.
   */
  public static GroupSettings jobs() {
    return NONE.withMaxRetries(32)
        .withRetryBackoff(Duration.ofSeconds(1))
        .withRetryBackoffMax(Duration.ofHours(1))
        .withMaxLostWorkers(3)
        .withKeepLeases(true);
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
   * Sets whether running jobs stay with their workers through a restart of the broker or a change
   * of leader. Their ack deadline then starts again, and the other messages flow at once. By
   * default, all unsettled messages are redelivered at once.
   *
   * <p>Each delivery is written to the journal before the worker gets it, which lowers throughput.
   * An HTTP worker that lets a deadline pass counts as a {@linkplain #withMaxLostWorkers lost
   * worker} in such a group.
   */
  public GroupSettings withKeepLeases(boolean keep) {
    return with(KEEP_LEASES, keep ? 1 : 0);
  }

  /**
   * Sets whether the group keeps the messages of each topic name in order, as if the name were
   * their key. It then delivers a name's next message only once the previous one is settled, also
   * through retries. This applies to the messages that the group has not read yet.
   */
  public GroupSettings withOrderByName(boolean ordered) {
    return with(ORDER_BY_NAME, ordered ? 1 : 0);
  }

  /**
   * Limits the deliveries to all consumers together, retries included. They are spaced evenly over
   * the period. A count of 0 removes the limit.
   */
  public GroupSettings withRateLimit(int count, Duration period) {
    return with(RATE_LIMIT, count).with(RATE_PERIOD, millis(period));
  }

  /**
   * Limits how many deliveries all consumers together may hold; 0 removes the limit. To count the
   * jobs that run through a restart, also {@linkplain #withKeepLeases keep leases}.
   */
  public GroupSettings withMaxRunning(int jobs) {
    return with(MAX_RUNNING, jobs);
  }

  /**
   * Replaces the group's {@linkplain SubscribeOptions#withFilter filter}; an empty text removes it.
   * The group skips every undelivered message that does not match, including its backlog.
   *
   * @throws BlipException.InvalidRequest if the filter is too long
   */
  public GroupSettings withFilter(String text) {
    return new GroupSettings(base().values, SubscribeOptions.unnamed().withFilter(text).filter());
  }

  /**
   * Returns these settings with the changes applied. Settings reset to their default are removed.
   */
  public GroupSettings with(GroupSettings changes) {
    Map<String, String> all = new TreeMap<>(values);
    all.putAll(changes.values);
    all.values().removeIf(DEFAULT::equals);
    return new GroupSettings(all, changes.filter == null ? filter : changes.filter);
  }

  @SuppressWarnings("ReferenceEquality") // an equal map has asked for each reset by name
  private GroupSettings base() {
    return this == DEFAULTS ? NONE : this;
  }

  private GroupSettings with(String name, long value) {
    boolean time = name.endsWith("_ms");
    long min = time ? 1 : 0;
    long max = time ? LONGEST.toMillis() : isFlag(name) ? 1 : Integer.MAX_VALUE;
    if (value < min || value > max) {
      throw new BlipException.InvalidRequest(name + " is " + value + "; use " + min + " to " + max);
    }
    return base().with(name, Long.toString(value));
  }

  private GroupSettings with(String name, String value) {
    Map<String, String> copy = new TreeMap<>(values);
    copy.put(name, value);
    return new GroupSettings(copy, filter);
  }

  /** Returns whether the setting with this name in {@link #toMap} is 1 for true or 0 for false. */
  public static boolean isFlag(String name) {
    return name.equals(KEEP_LEASES) || name.equals(ORDER_BY_NAME);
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

  /** Returns whether the group {@linkplain #withKeepLeases keeps its leases}, if that is set. */
  public Optional<Boolean> keepLeases() {
    return number(KEEP_LEASES).map(value -> value != 0);
  }

  /** Returns whether the group {@linkplain #withOrderByName orders by name}, if that is set. */
  public Optional<Boolean> orderByName() {
    return number(ORDER_BY_NAME).map(value -> value != 0);
  }

  /** Returns the maximum number of deliveries in each {@link #ratePeriod}, if there is a limit. */
  public Optional<Integer> rateLimit() {
    return number(RATE_LIMIT).filter(count -> count > 0).map(Long::intValue);
  }

  /** Returns the period of the {@link #rateLimit}; one second by default. */
  public Duration ratePeriod() {
    return Duration.ofMillis(number(RATE_PERIOD).orElse(1_000L));
  }

  /** Returns the maximum number of running jobs, if there is a limit. */
  public Optional<Integer> maxRunning() {
    return number(MAX_RUNNING).filter(jobs -> jobs > 0).map(Long::intValue);
  }

  /** Returns the filter, if it is set. */
  public Optional<String> filter() {
    return Optional.ofNullable(filter);
  }

  /** Returns whether these settings limit the rate or the running jobs. */
  public boolean hasLimits() {
    return rateLimit().isPresent() || maxRunning().isPresent();
  }

  private Optional<Long> number(String name) {
    return Optional.ofNullable(values.get(name))
        .filter(text -> !text.equals(DEFAULT))
        .map(Long::parseLong);
  }

  /**
   * Returns the settings as decimal numbers under the names {@code ack_deadline_ms}, {@code
   * max_retries}, {@code retry_backoff_ms}, {@code retry_backoff_max_ms}, {@code max_lost_workers}
   * and {@code keep_leases} (0 or 1). The limits are {@code rate_limit}, {@code rate_period_ms} and
   * {@code max_running}. An empty value stands for the broker's default. The filter is left out.
   */
  public Map<String, String> toMap() {
    return Collections.unmodifiableMap(values);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof GroupSettings settings
        && values.equals(settings.values)
        && Objects.equals(filter, settings.filter);
  }

  @Override
  public int hashCode() {
    return Objects.hash(values, filter);
  }

  @Override
  public String toString() {
    return "GroupSettings" + values + (filter == null ? "" : " filter=" + filter);
  }
}
