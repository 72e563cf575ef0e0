package io.blipmq.core.topic;

/** A topic as the broker lists it: ready for use, or dormant. */
public sealed interface TopicEntry permits BrokerTopic, DormantTopic {
  /** Returns the topic's id, as used in the journal. */
  int id();

  String name();
}
