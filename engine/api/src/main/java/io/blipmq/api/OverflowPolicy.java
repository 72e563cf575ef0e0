package io.blipmq.api;

/**
 * Determines what happens when the backlog of a subscription reaches its capacity. The drop
 * policies do not apply to QoS 1 messages in a broker with a journal, which are never dropped for
 * lack of capacity. The same holds for the consumers of an embedded broker without a journal,
 * unless the consumer or its topic chooses a drop policy.
 */
public enum OverflowPolicy {
  /** The subscription skips its oldest messages. */
  DROP_OLDEST,
  /** The subscription skips new messages until there is space again. */
  DROP_NEW,
  /** Publishers wait for space until their deadline. */
  BLOCK,
  /** Publishers get {@link BlipException.QueueFull} immediately. */
  FAIL;

  /** Returns whether a full subscription with this policy blocks or refuses publishers. */
  public boolean holdsPublishersBack() {
    return this == BLOCK || this == FAIL;
  }

  /** Returns the name used in configuration files, such as {@code drop_oldest}. */
  public String text() {
    return name().toLowerCase(java.util.Locale.ROOT);
  }
}
