package io.blipmq.api;

/** How durable a message is when it is confirmed, from weakest to strongest. */
public enum Durability {
  /** Held in the broker's memory. Lost if the process ends. */
  MEMORY,
  /** Written to the journal. Survives a process crash, but not a power failure. */
  LOG,
  /** Written and synced to disk. Survives a power failure. */
  SYNCED,
  /** Stored on a majority of the nodes of a cluster. */
  REPLICATED;
}
