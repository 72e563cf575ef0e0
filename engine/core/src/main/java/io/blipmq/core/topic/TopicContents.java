package io.blipmq.core.topic;

/**
 * The most important kind of content that a topic holds, which decides whether it can be deleted
 * automatically.
 */
public enum TopicContents {
  /** No message that can still be delivered. */
  NOTHING,

  /** History for late subscribers: QoS 0 messages, or messages that have been read. */
  HISTORY,

  /** Confirmed QoS 1 messages that nobody has read. */
  UNREAD,

  /**
   * A backlog, a publish in progress, a delayed message, a live deduplication id or an unsettled
   * dead letter.
   */
  IN_USE
}
