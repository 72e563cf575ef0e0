package io.blipmq.connectors.bridge;

/** The destination of messages. Any thread. */
interface Sink {
  /**
   * Publishes a message after the earlier ones of its topic and key, and then settles or refuses
   * it. If the connection ends first, it does neither, and the source redelivers the message. Does
   * not block.
   */
  void send(Incoming incoming);

  /** Returns whether a topic's messages wait because the destination has no room for them. */
  default boolean isFull(String topic) {
    return false;
  }

  /** Returns whether any topic {@linkplain #isFull is full}. */
  default boolean hasFullTopic() {
    return false;
  }
}
