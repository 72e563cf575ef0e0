package io.blipmq.core.topic;

import io.blipmq.api.Durability;
import io.blipmq.api.ErrorCode;

/**
 * Receives the outcome of a publication. Exactly one of confirmed and refused is called, once, by
 * any thread (perhaps before {@code publish} returns); it must not block.
 */
public interface PublishListener {
  /**
   * Reports that the publication was accepted.
   *
   * @param firstOffset the offset of the first message, or {@link
   *     io.blipmq.api.Confirmation#UNKNOWN_OFFSET}
   */
  void confirmed(int partition, long firstOffset, int count, Durability durability);

  /**
   * Called just before {@link #confirmed}, by the same thread, if the topic {@linkplain
   * BrokerTopic#stampMessages stamps} its messages. Not called for a duplicate, a delayed message
   * or a batch that was cut into parts. A listener that wraps another one passes it on.
   *
   * @param millis the creation time that all messages of the publication got
   */
  default void stamped(long millis) {}

  /**
   * Called when the messages get their offsets, before the journal or any reader sees them. Runs
   * under the partition's lock, so it must not call a topic or a subscription. Not called for a
   * duplicate, a delayed or retained message, or on a topic that stamps its messages. If the
   * publication is refused afterwards, the offsets may be assigned again. If a batch is then
   * retried in parts, each part is placed again.
   */
  default void placed(long firstOffset, int count) {}

  /**
   * Called just before {@link #confirmed}, by the same thread, if the topic has stored the
   * publication before. A topic's own listeners pass it on, but a batcher's do not.
   */
  default void duplicated() {}

  /** Reports that the publication was refused; the text says what to do. */
  void refused(ErrorCode code, String message);
}
