package io.blipmq.core;

import io.blipmq.api.BlipException;
import io.blipmq.api.EmbeddedOptions;
import io.blipmq.api.OverflowPolicy;
import io.blipmq.api.Retention;
import io.blipmq.core.delivery.SubscriptionSettings;
import io.blipmq.core.topic.TopicRules;
import io.blipmq.core.topic.memory.Share;
import java.time.Duration;

/**
 * The engine's configuration.
 *
 * @param subscriptions the default settings of subscriptions
 * @param historyMessages how many messages a topic without its own retention keeps in memory for
 *     late subscribers; 0 to limit only their bytes, or {@link #NO_HISTORY}
 * @param historyAge how long the journal keeps the messages of such a topic; zero for as long as
 *     there is space
 * @param maxDeadLetters the most dead letters kept for a group and topic; 0 for no limit, except
 *     that of memory if there is no journal
 * @param defaultTtl the TTL if neither the message nor its topic has one; zero for none
 * @param dedupWindow how long a topic remembers a deduplication id; zero turns that off
 * @param maxMessageBytes the largest payload
 * @param memoryLimitBytes the memory that messages, topics and subscriptions may take
 * @param createTopics whether a topic is created by its first use
 * @param retainedAllowanceBytes the memory that retained messages may take beyond the half of the
 *     limit that is for state
 * @param evictUnreadTopics whether small unread topics are deleted instead of refusing new state
 * @param historyBytes the memory for the history of all topics without their own retention; 0 for
 *     an eighth of the memory limit
 */
public record BrokerConfig(
    SubscriptionSettings subscriptions,
    int historyMessages,
    Duration historyAge,
    int maxDeadLetters,
    Duration defaultTtl,
    Duration dedupWindow,
    int maxMessageBytes,
    long memoryLimitBytes,
    boolean createTopics,
    long retainedAllowanceBytes,
    boolean evictUnreadTopics,
    long historyBytes) {

  public static final Duration DEFAULT_HISTORY_AGE = Duration.ofDays(7);

  /** The value of {@code historyMessages} that keeps no history in memory. */
  public static final int NO_HISTORY = Integer.MIN_VALUE;

  private static final long USUAL_STATE_BYTES = 256L << 20;

  public BrokerConfig {
    if ((historyMessages < 0 && historyMessages != NO_HISTORY)
        || maxMessageBytes < 1
        || memoryLimitBytes < 1) {
      throw new BlipException.InvalidRequest(
          "history of "
              + historyMessages
              + " messages, messages of "
              + maxMessageBytes
              + " bytes, memory of "
              + memoryLimitBytes
              + " bytes; use 0, 1 and 1 or more");
    }
  }

  /** Creates a configuration with no extra memory for retained messages. */
  // style: takes all of the record's components except the last three
  public BrokerConfig(
      SubscriptionSettings subscriptions,
      int historyMessages,
      Duration historyAge,
      int maxDeadLetters,
      Duration defaultTtl,
      Duration dedupWindow,
      int maxMessageBytes,
      long memoryLimitBytes,
      boolean createTopics) {
    this(
        subscriptions,
        historyMessages,
        historyAge,
        maxDeadLetters,
        defaultTtl,
        dedupWindow,
        maxMessageBytes,
        memoryLimitBytes,
        createTopics,
        0,
        false,
        0);
  }

  /**
   * Returns a copy that gives retained messages as much memory as they get on the usual 1 GiB heap,
   * up to seven eighths of the memory limit. For a daemon whose limit is derived from a small
   * machine's memory.
   */
  public BrokerConfig withRoomForRetained() {
    long most = Math.min(USUAL_STATE_BYTES, Share.STATE_WITH_RETAINED.of(memoryLimitBytes));
    return new BrokerConfig(
        subscriptions,
        historyMessages,
        historyAge,
        maxDeadLetters,
        defaultTtl,
        dedupWindow,
        maxMessageBytes,
        memoryLimitBytes,
        createTopics,
        Math.max(0, most - Share.STATE.of(memoryLimitBytes)),
        evictUnreadTopics,
        historyBytes);
  }

  /** Returns what a partition without its own retention keeps in memory. */
  Retention history(long maxBytes) {
    return historyMessages == NO_HISTORY
        ? TopicRules.NO_HISTORY
        : new Retention(historyMessages, maxBytes, Duration.ZERO);
  }

  long historyLimitBytes() {
    return historyBytes == 0
        ? Share.HISTORY.of(memoryLimitBytes)
        : Math.min(historyBytes, memoryLimitBytes);
  }

  /** Returns the documented defaults with this memory limit. */
  public static BrokerConfig defaults(long memoryLimitBytes) {
    return new BrokerConfig(
        new SubscriptionSettings(
            65_536,
            OverflowPolicy.DROP_OLDEST,
            Duration.ofSeconds(30),
            SubscriptionSettings.DEFAULT_RETRIES,
            Duration.ofMillis(100),
            Duration.ofSeconds(30),
            true),
        1_024,
        DEFAULT_HISTORY_AGE,
        0,
        Duration.ZERO,
        EmbeddedOptions.DEFAULT_DEDUP_WINDOW,
        16 << 20,
        memoryLimitBytes,
        true);
  }

  public BrokerConfig withSubscriptions(SubscriptionSettings settings) {
    return new BrokerConfig(
        settings,
        historyMessages,
        historyAge,
        maxDeadLetters,
        defaultTtl,
        dedupWindow,
        maxMessageBytes,
        memoryLimitBytes,
        createTopics,
        retainedAllowanceBytes,
        evictUnreadTopics,
        historyBytes);
  }

  public BrokerConfig withEvictUnreadTopics(boolean evict) {
    return new BrokerConfig(
        subscriptions,
        historyMessages,
        historyAge,
        maxDeadLetters,
        defaultTtl,
        dedupWindow,
        maxMessageBytes,
        memoryLimitBytes,
        createTopics,
        retainedAllowanceBytes,
        evict,
        historyBytes);
  }

  public BrokerConfig withHistoryBytes(long bytes) {
    return new BrokerConfig(
        subscriptions,
        historyMessages,
        historyAge,
        maxDeadLetters,
        defaultTtl,
        dedupWindow,
        maxMessageBytes,
        memoryLimitBytes,
        createTopics,
        retainedAllowanceBytes,
        evictUnreadTopics,
        bytes);
  }

  public BrokerConfig withDedupWindow(Duration window) {
    return new BrokerConfig(
        subscriptions,
        historyMessages,
        historyAge,
        maxDeadLetters,
        defaultTtl,
        window,
        maxMessageBytes,
        memoryLimitBytes,
        createTopics,
        retainedAllowanceBytes,
        evictUnreadTopics,
        historyBytes);
  }
}
