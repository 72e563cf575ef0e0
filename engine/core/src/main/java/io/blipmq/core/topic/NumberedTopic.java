package io.blipmq.core.topic;

import io.blipmq.core.port.Serials;

/** A topic that the journal knows: awake, or resting as a row. */
public sealed interface NumberedTopic extends TopicEntry permits BrokerTopic, TopicRow {
  /** Returns the topic's number in the journal, which a later topic may reuse. */
  int id();

  /** Returns the lap of that number. */
  int lap();

  /** Returns the value that tells this topic from every earlier and later one. */
  default long serial() {
    return Serials.of(lap(), id());
  }
}
