package io.blipmq.core.topic;

/** Why a message was not delivered. */
public enum DropReason {
  /** The subscription's backlog exceeded its capacity. */
  CAPACITY,
  /** The topic's retention removed it first. */
  RETENTION,
  /** It was only in memory, and was evicted. */
  MEMORY,
  /** Its TTL ended. */
  EXPIRED,
  /** It left the topic's history before anybody had read it. */
  UNREAD,
  /** The log can no longer read it. */
  DAMAGE
}
