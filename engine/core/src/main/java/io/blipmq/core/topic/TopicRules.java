package io.blipmq.core.topic;

import io.blipmq.api.Message;
import io.blipmq.api.Retention;
import io.blipmq.core.port.LogNeeds;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The rules and services that all topics of a broker share.
 *
 * @param defaultRetention the retention of topics that have none of their own
 * @param deadLetters the retention of dead-letter topics
 * @param defaultTtlMillis the TTL if neither the message nor its topic has one; 0 for none
 * @param sizeLimit how large a published message may be
 * @param shuttingDown whether publishes are refused
 * @param exists whether a topic has that name; takes no lock
 * @param successor returns the topic that replaces a closed one of that name
 */
public record TopicRules(
    EngineServices services,
    ProducerDeduplication producers,
    IdDeduplication dedup,
    DelayStore delayed,
    Retention defaultRetention,
    Retention deadLetters,
    DeadLetterRetention deadLetterRetention,
    long defaultTtlMillis,
    SizeLimit sizeLimit,
    Retainer retainer,
    RemovedTokenLog removedTokens,
    BooleanSupplier shuttingDown,
    Predicate<String> exists,
    Function<String, BrokerTopic> successor) {

  /**
   * The default retention that keeps no history in memory. It is a marker, because a limit of 0 in
   * a {@link Retention} means no limit.
   */
  public static final Retention NO_HISTORY = new Retention(1, 1, Duration.ZERO);

  /** Whether a message passes admission, and needs nothing but to be appended. */
  public boolean isPlain(String topic, Message message) {
    return !message.isDelayed()
        && message.headers().getOrNull(Message.DEDUP_ID) == null
        && !Publication.isRestricted(message)
        && !PrivateReplies.isWrapped(message, topic)
        && !ResultTokens.isForeign(message, topic, exists)
        && !Publication.asksToRetain(message)
        && sizeLimit.allows(message)
        && !shuttingDown.getAsBoolean();
  }

  /** Keeps the retained message of each topic. Any thread. */
  public interface Retainer {
    /**
     * Retains a message that is about to be published; an empty one clears the topic's.
     *
     * @return the listener to publish it with, which undoes this if the message is refused
     * @throws io.blipmq.api.BlipException.QueueFull if there is no memory for it
     */
    Retaining retain(String topic, Message message, PublishListener listener);
  }

  /** Receives the outcome of publishing a retained message. */
  public interface Retaining extends PublishListener {
    /** Restores the previous value without telling the publisher. No outcome may follow. */
    void undo();
  }

  /** Decides how long the log keeps dead letters that a group has acknowledged. Any thread. */
  public interface DeadLetterRetention {
    /** Returns how strongly acknowledged dead letters in an inclusive range are still needed. */
    LogNeeds.Need needOfAcknowledged(Partition letters, long first, long last);

    /** Returns whether an inclusive range follows a pending dead letter, but has none itself. */
    boolean isSettledAhead(Partition letters, long first, long last);

    /** Evicts acknowledged dead letters before an offset, because the log needs their space. */
    void evictAcknowledged(Partition letters, long before);
  }
}
