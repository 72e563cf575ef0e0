package io.blipmq.core.topic;

/** How close the memory in use is to the limit. */
public enum MemoryPressure {
  /** There is room. */
  NONE,

  /** Most of the limit is in use: messages that are also in the log leave memory. */
  HIGH,

  /** The limit is reached: only the messages that a reader or a retention needs stay. */
  OUT
}
