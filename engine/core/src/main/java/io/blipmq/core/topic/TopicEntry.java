package io.blipmq.core.topic;

/** A topic as the broker lists it: awake, resting as a row, or light. */
public sealed interface TopicEntry permits NumberedTopic, LightEntry {
  /** Returns the offset after the highest one that any partition has assigned. */
  long endOffset();

  String name();
}
