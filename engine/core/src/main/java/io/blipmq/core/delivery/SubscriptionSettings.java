package io.blipmq.core.delivery;

import io.blipmq.api.GroupSettings;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.SubscribeOptions;
import io.blipmq.api.TopicOptions;
import java.time.Duration;
import java.util.Optional;

/**
 * A subscription's settings, with the broker's defaults filled in.
 *
 * @param capacity how many messages it may fall behind in memory
 * @param maxRetries attempts after the first before a message is given up, or {@link
 *     #DEFAULT_RETRIES}
 * @param deadLetters whether a message that is given up becomes a dead letter, or is discarded
 * @param maxLostWorkers workers that one message may kill before it is given up; 0 for no limit
 * @param newGroupsAtLatest whether a new group that names no position starts at the latest message
 * @param recordsQos0Offsets whether groups record each QoS 0 message that they pass, where a client
 *     may remember its offset
 */
public record SubscriptionSettings(
    int capacity,
    OverflowPolicy overflow,
    Duration ackDeadline,
    int maxRetries,
    Duration retryBackoff,
    Duration retryBackoffMax,
    boolean deadLetters,
    int maxLostWorkers,
    boolean newGroupsAtLatest,
    boolean recordsQos0Offsets) {
  /** The default number of workers that one message may kill before it is given up on. */
  public static final int DEFAULT_MAX_LOST_WORKERS = 3;

  /** The value of {@code maxRetries} that leaves the number to {@link #resolved}. */
  public static final int DEFAULT_RETRIES = -1;

  /** With the default backoff these take about six minutes, which outlasts a short outage. */
  public static final int GROUP_RETRIES = 20;

  private static final int SUBSCRIBER_RETRIES = 3;

  /** Creates settings with the defaults for lost workers, new groups and QoS 0. */
  // style: takes all of the record's components except the last three
  public SubscriptionSettings(
      int capacity,
      OverflowPolicy overflow,
      Duration ackDeadline,
      int maxRetries,
      Duration retryBackoff,
      Duration retryBackoffMax,
      boolean deadLetters) {
    this(
        capacity,
        overflow,
        ackDeadline,
        maxRetries,
        retryBackoff,
        retryBackoffMax,
        deadLetters,
        DEFAULT_MAX_LOST_WORKERS,
        false,
        true);
  }

  /** Returns these settings with the capacity and the overflow policy of a consumer. */
  public SubscriptionSettings with(SubscribeOptions options) {
    return with(options.capacity(), options.overflow());
  }

  /** Returns these settings with the capacity and the overflow policy of a topic. */
  public SubscriptionSettings with(TopicOptions options) {
    return with(options.capacity(), options.overflow());
  }

  private SubscriptionSettings with(int ownCapacity, Optional<OverflowPolicy> ownOverflow) {
    return new SubscriptionSettings(
        ownCapacity == 0 ? capacity : ownCapacity,
        ownOverflow.orElse(overflow),
        ackDeadline,
        maxRetries,
        retryBackoff,
        retryBackoffMax,
        deadLetters,
        maxLostWorkers,
        newGroupsAtLatest,
        recordsQos0Offsets);
  }

  /** Returns these settings with the default retries of a group, or of any other subscription. */
  SubscriptionSettings resolved(boolean group) {
    int retries = group ? GROUP_RETRIES : SUBSCRIBER_RETRIES;
    return maxRetries == DEFAULT_RETRIES
        ? with(GroupSettings.unchanged().withMaxRetries(retries))
        : this;
  }

  /** Returns these settings, overridden by those that were set on a group. */
  public SubscriptionSettings with(GroupSettings own) {
    return new SubscriptionSettings(
        capacity,
        overflow,
        own.ackDeadline().orElse(ackDeadline),
        own.maxRetries().orElse(maxRetries),
        own.retryBackoff().orElse(retryBackoff),
        own.retryBackoffMax().orElse(retryBackoffMax),
        deadLetters,
        own.maxLostWorkers().orElse(maxLostWorkers),
        newGroupsAtLatest,
        recordsQos0Offsets);
  }

  /** Returns these settings with a different start position for new groups. */
  public SubscriptionSettings withNewGroupsAtLatest(boolean latest) {
    return new SubscriptionSettings(
        capacity,
        overflow,
        ackDeadline,
        maxRetries,
        retryBackoff,
        retryBackoffMax,
        deadLetters,
        maxLostWorkers,
        latest,
        recordsQos0Offsets);
  }

  /** Whether publishers wait or fail while the subscription is full. */
  public boolean holdsPublishersBack() {
    return overflow.holdsPublishersBack();
  }

  /**
   * Returns the wait after this many failures. The backoff doubles with each failure up to its cap.
   * Up to a fifth is added, so that messages that failed together do not return together.
   *
   * @param random from 0 to 1
   */
  long backoffNanos(int failures, double random) {
    double wait = (double) retryBackoff.toNanos() * Math.pow(2, Math.min(failures - 1, 62));
    return (long)
        (Math.min(wait, (double) Math.max(retryBackoffMax.toNanos(), retryBackoff.toNanos()))
            * (1 + random / 5));
  }
}
