package io.blipmq.connectors.bridge;

/** The destination of messages. Any thread. */
interface Sink {
  /**
   * Publishes a message after the earlier ones of its topic and key, and then settles or refuses
   * it. If the connection ends first, it does neither, and the source redelivers the message. Does
   * not block.
   */
  void send(Incoming incoming);
}
