package io.blipmq.journal.recovery;

/** How a start handles damage other than a torn tail. */
public enum RecoveryPolicy {
  /** Saves the damaged range to a file, starts without it, and reports the loss. */
  SALVAGE,
  /** Refuses to start. */
  STRICT
}
