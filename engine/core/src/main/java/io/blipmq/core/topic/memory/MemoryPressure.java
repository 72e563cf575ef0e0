package io.blipmq.core.topic.memory;

/** How close the memory in use is to the limit. */
public enum MemoryPressure {
  /** There is room. */
  NONE,

  /** Most of the limit is in use: messages that are also in the log leave memory. */
  HIGH,

  /** Messages are evicted: only those stay that must not be lost and that the log lacks. */
  OUT
}
