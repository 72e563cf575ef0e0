package io.blipmq.journal.tool;

import io.blipmq.api.Message;
import io.blipmq.journal.segment.Finding;

/** Receives messages, in the order of the log. */
public interface MessageVisitor {
  /** Returns whether to visit the topic's messages. */
  boolean wants(String topic);

  /** Receives a message; returns false to stop. */
  boolean message(String topic, int partition, long offset, Message message);

  /** Receives a delayed message, which has no offset yet; returns false to stop. */
  boolean delayed(String topic, long dueMillis, Message message);

  /** Receives an unreadable range, unless it is a torn tail. */
  void damage(Finding finding);
}
