package io.blipmq.core.explain;

/** A remedy that a client can offer as a command, a request or a button. */
public sealed interface Action {
  /** Shows the report on a group of a topic or pattern. */
  record ExplainGroup(String topic, String group) implements Action {}

  /** Delivers a group's dead letters to it again. */
  record ResendDeadLetters(String topic, String group) implements Action {}

  /** Delivers one dead letter again, by its offset in the dead-letter topic. */
  record ResendDeadLetter(String topic, String group, long letter) implements Action {}

  /** Lists a group's dead letters from all topics of its pattern. */
  record ListDeadLetters(String pattern, String group) implements Action {}

  /** Reads messages without consuming them. */
  record ReadMessages(String topic) implements Action {}

  /** Resumes a paused group. */
  record ResumeGroup(String topic, String group) implements Action {}

  /** Deletes a group that nobody needs any more. */
  record DeleteGroup(String topic, String group) implements Action {}
}
