package io.blipmq.core.topic;

/** A topic as the broker lists it: ready for use, or dormant. */
public sealed interface TopicEntry permits BrokerTopic, DormantTopic {
  /** Returns the id that the journal uses for it. */
  int id();

  String name();
}
