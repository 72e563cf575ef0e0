package io.blipmq.core.delivery;

/**
 * Why {@link DeliveryAdmission} lets no message go to a consumer; the weightiest reason first.
 * {@code explain.GroupObstacles} has the text for each, and {@link Backlog} and {@link
 * PendingMessages} treat some specially.
 */
public enum Refusal {
  /** The group is paused. */
  PAUSED,
  /** The group's consumers hold as many messages as {@code max_running} allows. */
  RUNNING_LIMIT,
  /** The group's rate limit allows no delivery yet. */
  RATE_LIMIT,
  /** The subscriber waits for its turn to catch up on many topics. */
  TURN,
  /** The next message is being read from the journal, or will be once a consumer is attached. */
  JOURNAL,
  /** The group's unsettled messages fill its share of the memory limit. */
  MEMORY,
  /** So many messages wait behind busy keys that no further ones are read. */
  KEY_LIMIT,
  /** The message is a suspect, and the worker holds other messages. */
  SUSPECT,
  /** The worker runs a suspect, and gets nothing else. */
  ISOLATED,
  /** The consumer has no credit, or has filled its pace. */
  NO_CREDIT,
  /** An earlier message with the same key is not settled. */
  KEY_BUSY,
  /** The message waits for its retry. */
  BACKOFF,
  /** No message waits. */
  EMPTY
}
