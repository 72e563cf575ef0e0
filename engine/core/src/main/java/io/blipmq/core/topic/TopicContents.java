package io.blipmq.core.topic;

/** The most important thing that a topic still holds, which decides whether it may go. */
public enum TopicContents {
  /** No message that anybody could get. */
  NOTHING,

  /** Messages for late subscribers: of QoS 0, or read by somebody. */
  HISTORY,

  /** Confirmed QoS 1 messages that nobody has read. */
  UNREAD,

  /**
   * A backlog, a publish under way, a delayed message, a live deduplication id or an open dead
   * letter.
   */
  IN_USE
}
