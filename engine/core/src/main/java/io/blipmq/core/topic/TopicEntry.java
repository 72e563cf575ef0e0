package io.blipmq.core.topic;

/** A topic as the broker lists it: ready for use, or dormant. */
public sealed interface TopicEntry permits BrokerTopic, DormantTopic {
  /** The number that the journal knows it by. */
  int id();

  /** Its name. */
  String name();
}
